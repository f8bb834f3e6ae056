package dev.pagetwin.checker.litmus.plan;

import static dev.pagetwin.checker.litmus.plan.Plans.DONE;
import static dev.pagetwin.checker.litmus.plan.Plans.NEVER;
import static dev.pagetwin.checker.litmus.plan.Plans.attempt;
import static dev.pagetwin.checker.litmus.plan.Plans.first;
import static dev.pagetwin.checker.litmus.plan.Plans.forEach;
import static dev.pagetwin.checker.litmus.plan.Plans.given;
import static dev.pagetwin.checker.litmus.plan.Plans.meets;
import static dev.pagetwin.checker.litmus.plan.Plans.orFailing;
import static dev.pagetwin.checker.litmus.plan.Plans.prefer;
import static dev.pagetwin.checker.litmus.plan.Plans.repeat;
import static dev.pagetwin.checker.litmus.plan.Plans.repeatWhile;
import static dev.pagetwin.checker.litmus.plan.Plans.returns;
import static dev.pagetwin.checker.litmus.plan.Plans.sequence;
import static dev.pagetwin.checker.litmus.plan.Plans.take;
import static dev.pagetwin.checker.litmus.plan.Plans.when;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.fork.ZeroPage;
import dev.pagetwin.spec.op.large.Pmd;
import dev.pagetwin.spec.op.large.Split;
import dev.pagetwin.spec.op.migrate.Migrate;
import dev.pagetwin.spec.op.migrate.SoftOffline;
import dev.pagetwin.spec.state.Pfn;
import java.util.function.BiPredicate;

/**
 * Builds the {@link Plan}s that migrate or split one folio. Each plan isolates the folio, replaces its PTEs with
 * migration entries, moves or splits it, restores the PTEs, and unlocks it.
 *
 * <p>A plan lists the operations of the specification that Linux takes for a call. Below, {@code m} is the model's
 * state. This file builds plans with these combinators of {@link Plans}:
 *
 * <ul>
 *   <li>{@code take(op)} runs an operation. It waits if a lock is held, and cannot run if the operation is rejected
 *       for another reason.
 *   <li>{@code attempt(op)} runs an operation if it is allowed, and otherwise does nothing.
 *   <li>{@code DONE} does nothing.
 *   <li>{@code NEVER} cannot run.
 *   <li>{@code sequence(a, b)} runs {@code a} and then {@code b}.
 *   <li>{@code forEach(m -> items, item -> plan)} runs one plan for each item in turn.
 *   <li>{@code repeat(a)} runs {@code a} for as long as it can run.
 *   <li>{@code repeatWhile(test, a)} runs {@code a} for as long as the test holds.
 *   <li>{@code given(m -> plan)} builds a plan only when it is reached, from the state at that time.
 *   <li>{@code when(test, a, b)} runs {@code a} if the test holds, and otherwise {@code b}, if there is a
 *       {@code b}.
 *   <li>{@code first(a, b)} runs {@code a} if it can run, and otherwise {@code b}. So {@code first(a, DONE)} means
 *       "a, if possible".
 *   <li>{@code prefer(a, b)} runs {@code a} if it can run, and otherwise {@code b}, as Linux usually does. A check
 *       that allows every kernel policy explores both.
 *   <li>{@code orFailing(a, b)} runs {@code a}. If the test injects allocation failures, it also explores
 *       {@code b}, the failing case.
 *   <li>{@code returns(result)} ends the call with that result.
 *   <li>{@code meets(limit)} records that the model is known to differ from Linux here, and goes on.
 * </ul>
 */
final class MigrationPlans {
    private MigrationPlans() {}

    /**
     * As {@link #migrate}, but a folio that Linux has queued as partly mapped is split, and its pages move one by one.
     */
    static Plan migrateOrSplit(Pfn folio, int node, Plan ifStays) {
        return given(m -> {
            Plan whole = migrate(folio, node, ifStays);
            // The pages are listed from m, the state before the split, in which they still form one folio.
            Plan inPieces = sequence(
                    split(folio, /* order= */ 0),
                    forEach(afterSplit -> m.pagesOf(folio), page -> migrate(page, node, /* ifStays= */ DONE)));
            return Rmap.of(m, folio).isQueuedForSplit(m) ? prefer(inPieces, whole) : prefer(whole, inPieces);
        });
    }

    /** Migrates a folio to a node. {@code ifStays} runs if it cannot move. */
    private static Plan migrate(Pfn folio, int node, Plan ifStays) {
        // Isolate the folio, try to move it, and finish. ifStays runs if the isolation or the move fails.
        return first(
                sequence(
                        take(new Migrate.Isolate(folio)),
                        move(folio, (m, page) -> Allocation.nodeOf(m, page) == node),
                        when(m -> !m.folio(folio).moved(), ifStays),
                        take(new Migrate.Finish(folio))),
                ifStays);
    }

    /** Migrates a single page within its node, and takes its old physical page out of use. */
    static Plan softOffline(Pfn page) {
        Plan migration = sequence(
                take(new Migrate.Isolate(page)),
                move(page, (m, to) -> Allocation.nodeOf(m, to) == Allocation.nodeOf(m, page)),
                // Take the old page out of use. If that is not possible, end the migration and return EBUSY.
                first(take(new SoftOffline(page)), sequence(take(new Migrate.Finish(page)), returns("EBUSY"))));
        // Split a large folio first. The split frees a page of zeroes, which then needs no migration. If the migration
        // cannot begin, the call returns EBUSY.
        return sequence(
                first(split(page, /* order= */ 0), DONE), when(m -> !m.free(page), first(migration, returns("EBUSY"))));
    }

    /**
     * Migrates an isolated folio to frames that can be tagged, and whose block of tag storage is not being used for
     * data.
     */
    static Plan evacuate(Pfn folio) {
        return sequence(
                move(folio, (m, page) -> m.taggable(page) && m.empty(m.block(page))), take(new Migrate.Finish(folio)));
    }

    /**
     * The steps between isolation and the end of a migration: unmap, copy, move or undo, and remap.
     *
     * @param wanted whether a frame may be the destination
     */
    private static Plan move(Pfn folio, BiPredicate<Machine, Pfn> wanted) {
        return given(m -> {
            Rmap rmap = Rmap.of(m, folio);
            Plan copy = Allocation.folio(m.folio(folio).order(), wanted, to -> new Migrate.Copy(folio, to));
            return sequence(
                    unmap(rmap),
                    // A copy to a null page stands for a failed allocation.
                    first(orFailing(copy, take(new Migrate.Copy(folio, null))), DONE),
                    attempt(new Migrate.Move(folio, /* busy= */ false)),
                    attempt(new Migrate.Undo(folio)),
                    remap(rmap));
        });
    }

    /**
     * Splits a folio into folios of an order. Zero-filled pages are then replaced by the zero page. The plan cannot run
     * if the folio is free, pinned, or no larger than that order.
     */
    static Plan split(Pfn page, int order) {
        return given(m -> {
            if (m.free(page) || m.folio(page).order() <= order || m.pinsOfFolio(page) > 0) {
                return NEVER;
            }
            Rmap rmap = Rmap.of(m, page);
            // Isolate and unmap the folio, split it, map the pieces again, and release each piece.
            return sequence(
                    take(new Migrate.Isolate(rmap.head())),
                    isPartlyTagged(m, rmap.head()) ? meets(PlanLimit.SPLIT_OF_PARTLY_TAGGED) : DONE,
                    splitPmds(rmap),
                    unmap(rmap),
                    attempt(new Split(rmap.head(), /* busy= */ false, order, /* uneven= */ false)),
                    // Linux usually maps the zero page in place of each zero-filled piece.
                    prefer(rmap.walk((mm, va) -> attempt(new ZeroPage.Remap(mm, va))), DONE),
                    remap(rmap),
                    forEach(afterSplit -> m.pagesOf(page), piece -> attempt(new Migrate.Finish(piece))));
        });
    }

    private static boolean isPartlyTagged(Machine m, Pfn head) {
        return m.pagesOf(head).stream()
                .anyMatch(page -> m.page(page).tagged() != m.page(head).tagged());
    }

    /** Turns each PMD mapping of a folio into PTEs. */
    static Plan splitPmds(Rmap rmap) {
        return rmap.walk((mm, va) -> attempt(new Pmd.Split(mm, va, /* freeze= */ false)));
    }

    /**
     * Replaces the folio's mappings with migration entries, one by one. A pin fails the unmapping, so a pinned folio
     * gets only one attempt.
     */
    private static Plan unmap(Rmap rmap) {
        // At the first address where that is possible, unmap a whole PMD, or else one PTE.
        Plan unmapNext = rmap.atFirst((mm, va) -> first(take(new Pmd.Unmap(mm, va)), take(new Migrate.Unmap(mm, va))));
        Plan unmapAllUnlessPinned = repeat(when(m -> m.pinsOfFolio(rmap.head()) == 0, unmapNext, NEVER));
        Plan singleAttempt = first(unmapNext, DONE);
        return sequence(unmapAllUnlessPinned, singleAttempt);
    }

    /** Replaces all migration entries of the folio with mappings again. */
    private static Plan remap(Rmap rmap) {
        return repeatWhile(
                rmap::hasMigrationEntries,
                // At the first address where that is possible, remap a whole PMD, or else one PTE.
                rmap.atFirst((mm, va) -> first(take(new Pmd.Remap(mm, va)), take(new Migrate.Remap(mm, va)))));
    }
}
