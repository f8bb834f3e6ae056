package dev.pagetwin.checker.litmus.plan;

import static dev.pagetwin.checker.litmus.plan.Plans.CANNOT_RUN;
import static dev.pagetwin.checker.litmus.plan.Plans.DO_NOTHING;
import static dev.pagetwin.checker.litmus.plan.Plans.endCallWith;
import static dev.pagetwin.checker.litmus.plan.Plans.firstThatCanRun;
import static dev.pagetwin.checker.litmus.plan.Plans.forEachIn;
import static dev.pagetwin.checker.litmus.plan.Plans.ifPossible;
import static dev.pagetwin.checker.litmus.plan.Plans.orInjectedFailure;
import static dev.pagetwin.checker.litmus.plan.Plans.prefer;
import static dev.pagetwin.checker.litmus.plan.Plans.recordModelLimit;
import static dev.pagetwin.checker.litmus.plan.Plans.repeat;
import static dev.pagetwin.checker.litmus.plan.Plans.repeatWhile;
import static dev.pagetwin.checker.litmus.plan.Plans.runOp;
import static dev.pagetwin.checker.litmus.plan.Plans.runOpIfPossible;
import static dev.pagetwin.checker.litmus.plan.Plans.sequence;
import static dev.pagetwin.checker.litmus.plan.Plans.usually;
import static dev.pagetwin.checker.litmus.plan.Plans.when;
import static dev.pagetwin.checker.litmus.plan.Plans.withState;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.fork.ZeroPage;
import dev.pagetwin.spec.op.large.Pmd;
import dev.pagetwin.spec.op.large.Split;
import dev.pagetwin.spec.op.migrate.Migrate;
import dev.pagetwin.spec.op.migrate.SoftOffline;
import dev.pagetwin.spec.state.Pfn;
import java.util.function.BiPredicate;
import java.util.function.Predicate;

/** Builds the {@link Plan}s that migrate or split one folio. */
final class MigrationPlans {
    private MigrationPlans() {}

    /** A folio that is queued for a deferred split is usually split first, and its pages then move one by one. */
    static Plan migrateOrSplit(Pfn folio, int node, Plan ifNotMigrated) {
        return withState(m -> {
            Plan whole = migrate(folio, node, ifNotMigrated);
            Plan migrateEachPage =
                    forEachIn(m.pagesOf(folio), page -> migrate(page, node, /* ifNotMigrated= */ DO_NOTHING));
            Plan inPieces = sequence(split(folio, /* order= */ 0), migrateEachPage);
            return Rmap.of(m, folio).isQueuedForSplit(m) ? prefer(inPieces, whole) : prefer(whole, inPieces);
        });
    }

    private static Plan migrate(Pfn folio, int node, Plan ifNotMigrated) {
        return firstThatCanRun(
                sequence(
                        runOp(new Migrate.Isolate(folio)),
                        moveIsolated(folio, (m, page) -> Allocation.nodeOf(m, page) == node),
                        when(m -> !m.folio(folio).moved(), ifNotMigrated),
                        runOp(new Migrate.Finish(folio))),
                ifNotMigrated);
    }

    /** Migrates a single page within its node, and takes its old physical page out of use. */
    static Plan softOffline(Pfn page) {
        Plan migration = sequence(
                runOp(new Migrate.Isolate(page)),
                moveIsolated(page, (m, to) -> Allocation.nodeOf(m, to) == Allocation.nodeOf(m, page)),
                firstThatCanRun(
                        runOp(new SoftOffline(page)), sequence(runOp(new Migrate.Finish(page)), endCallWith("EBUSY"))));
        // Splitting a large folio may free a page of zeroes, which then needs no migration.
        return sequence(
                ifPossible(split(page, /* order= */ 0)),
                when(m -> !m.free(page), firstThatCanRun(migration, endCallWith("EBUSY"))));
    }

    /** Migrates an isolated folio out of tag storage. */
    static Plan evacuate(Pfn folio) {
        return sequence(moveIsolated(folio, MigrationPlans::canGetTagsAtOnce), runOp(new Migrate.Finish(folio)));
    }

    private static boolean canGetTagsAtOnce(Machine m, Pfn page) {
        if (!m.taggable(page)) {
            return false;
        }
        Pfn blockForTags = m.block(page);
        return m.empty(blockForTags);
    }

    private static Plan moveIsolated(Pfn folio, BiPredicate<Machine, Pfn> isAllowedDestination) {
        return withState(m -> {
            Rmap rmap = Rmap.of(m, folio);
            Plan copy = Allocation.withFreeFolio(
                    m.folio(folio).order(), isAllowedDestination, to -> new Migrate.Copy(folio, to));
            Plan failToAllocate = runOp(new Migrate.Copy(folio, Allocation.FAILED));
            Plan tryToCopy = ifPossible(orInjectedFailure(copy, failToAllocate));
            Plan tryToSwitchToCopy = runOpIfPossible(new Migrate.Move(folio, /* busy= */ false));
            Plan discardCopyIfUnused = runOpIfPossible(new Migrate.Undo(folio)); // cannot run once the folio has moved
            return sequence(unmap(rmap), tryToCopy, tryToSwitchToCopy, discardCopyIfUnused, remap(rmap));
        });
    }

    /**
     * After a split to order 0, the zero page replaces each anonymous page that is zero-filled, untagged and not
     * mlocked. Cannot run if the folio is free, pinned, or no larger than that order.
     */
    static Plan split(Pfn page, int order) {
        return withState(m -> {
            if (m.free(page) || m.folio(page).order() <= order || m.pinsOfFolio(page) > 0) {
                return CANNOT_RUN;
            }
            Rmap rmap = Rmap.of(m, page);
            Plan isolate = runOp(new Migrate.Isolate(rmap.head()));
            // Linux loses tags when it splits a partly tagged folio. The model does not.
            Plan noteDifferenceFromLinux =
                    isPartlyTagged(m, rmap.head()) ? recordModelLimit(PlanLimit.SPLIT_OF_PARTLY_TAGGED) : DO_NOTHING;
            Plan splitFolio = runOpIfPossible(new Split(rmap.head(), /* busy= */ false, order, /* uneven= */ false));
            Plan mapZeroPageWhereZeroFilled = rmap.walk((mm, va) -> runOpIfPossible(new ZeroPage.Remap(mm, va)));
            Plan releasePieces = forEachIn(m.pagesOf(page), piece -> runOpIfPossible(new Migrate.Finish(piece)));
            return sequence(
                    isolate,
                    noteDifferenceFromLinux,
                    splitPmds(rmap),
                    unmap(rmap),
                    splitFolio,
                    usually(mapZeroPageWhereZeroFilled),
                    remap(rmap),
                    releasePieces);
        });
    }

    private static boolean isPartlyTagged(Machine m, Pfn head) {
        return m.pagesOf(head).stream()
                .anyMatch(page -> m.page(page).tagged() != m.page(head).tagged());
    }

    static Plan splitPmds(Rmap rmap) {
        return rmap.walk((mm, va) -> runOpIfPossible(new Pmd.Split(mm, va, /* freeze= */ false)));
    }

    private static Plan unmap(Rmap rmap) {
        Plan unmapNext = rmap.atFirstPossibleAddress(
                (mm, va) -> firstThatCanRun(runOp(new Pmd.Unmap(mm, va)), runOp(new Migrate.Unmap(mm, va))));
        // On a pinned private page, the operation fails with EBUSY and would repeat for ever, so it gets one attempt.
        Predicate<Machine> isPinned =
                m -> m.pinsOfFolio(rmap.head()) != 0 && !m.file().holds(rmap.head());
        Plan unmapAllUnlessPinned = repeat(when(isPinned, CANNOT_RUN, /* otherwise= */ unmapNext));
        Plan tryOnceIfStillMapped = ifPossible(unmapNext);
        return sequence(unmapAllUnlessPinned, tryOnceIfStillMapped);
    }

    private static Plan remap(Rmap rmap) {
        return repeatWhile(
                rmap::hasMigrationEntries,
                rmap.atFirstPossibleAddress(
                        (mm, va) -> firstThatCanRun(runOp(new Pmd.Remap(mm, va)), runOp(new Migrate.Remap(mm, va)))));
    }
}
