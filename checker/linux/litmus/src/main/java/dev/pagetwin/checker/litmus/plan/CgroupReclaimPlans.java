package dev.pagetwin.checker.litmus.plan;

import static dev.pagetwin.checker.litmus.plan.Plans.DO_NOTHING;
import static dev.pagetwin.checker.litmus.plan.Plans.either;
import static dev.pagetwin.checker.litmus.plan.Plans.forEach;
import static dev.pagetwin.checker.litmus.plan.Plans.ifPossible;
import static dev.pagetwin.checker.litmus.plan.Plans.recordModelLimit;
import static dev.pagetwin.checker.litmus.plan.Plans.sequence;
import static dev.pagetwin.checker.litmus.plan.Plans.unsupported;
import static dev.pagetwin.checker.litmus.plan.Plans.usually;
import static dev.pagetwin.checker.litmus.plan.Plans.usuallyIf;
import static dev.pagetwin.checker.litmus.plan.Plans.usuallyNot;
import static dev.pagetwin.checker.litmus.plan.Plans.when;
import static dev.pagetwin.checker.litmus.plan.Plans.withState;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SwapDeviceId;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Builds the {@link Plan} of a write to {@code memory.reclaim}. On a real kernel, the executor's own pages are in the
 * cgroup too, so reclaim may end early and miss some of the test's folios, by LRU order. The model has no LRU lists, so
 * the plan explores each possibility, up to {@link #MAX_FOLIOS_TO_MISS} folios.
 */
final class CgroupReclaimPlans {
    /** The most pages that the executor itself has in the cgroup. */
    private static final int EXECUTOR_PAGES = 32;

    /** The most pages of the executor if the test enables several folio sizes, which its own faults then use too. */
    private static final int EXECUTOR_PAGES_WITH_LARGE_FOLIOS = 160;

    /** The time that reclaim needs to visit every page of a litmus test, and to finish its I/O. */
    private static final int MICROSECONDS_FOR_ALL_PAGES = 10_000;

    /** Each folio that reclaim may miss doubles the runs. */
    private static final int MAX_FOLIOS_TO_MISS = 3;

    private CgroupReclaimPlans() {}

    /** {@code microseconds} is the extra time for which the call may keep trying. */
    static Plan reclaimAll(int requestedPages, int microseconds, FolioSizes sizes) {
        int executorPages = sizes.hasSmallerOrders() ? EXECUTOR_PAGES_WITH_LARGE_FOLIOS : EXECUTOR_PAGES;
        return withState(m -> {
            // A soft-offlined page does not count.
            int testPages = m.folios().sum(folio -> folio.lock() == FolioLock.OFFLINE ? 0 : folio.pages());
            boolean asksForTooFewPages = requestedPages < testPages;
            boolean mayEndEarly =
                    requestedPages < testPages + executorPages || microseconds < MICROSECONDS_FOR_ALL_PAGES;
            List<Pfn> foliosToMiss = mayEndEarly ? mappedFolios(m) : List.of();
            boolean areTooManyToExplore = foliosToMiss.size() > MAX_FOLIOS_TO_MISS;
            Plan pass = passOverAllFolios(/* mayBeMissed= */ areTooManyToExplore ? List.of() : foliosToMiss);

            // Linux stops once it has enough, and the model cannot tell which pages it has taken by then.
            Plan giveUp = unsupported("the order of the LRU lists, for a reclaim of only some pages");
            Plan giveUpIfTooFewPages = asksForTooFewPages ? usually(giveUp) : usuallyNot(giveUp);
            Plan noteUnexploredMisses = areTooManyToExplore ? recordModelLimit(PlanLimit.SHORT_RECLAIM) : DO_NOTHING;
            return sequence(giveUpIfTooFewPages, noteUnexploredMisses, splitAndReclaim(pass, mayEndEarly));
        });
    }

    /** A folio may need three passes: the first ends its lazyfree state, the second writes it, the third frees it. */
    private static Plan splitAndReclaim(Plan pass, boolean mayEndEarly) {
        return sequence(
                forEachFolio(folio -> splitIfPartlyMapped(folio, /* shrinkerMayComeTooLate= */ mayEndEarly)),
                ifPossible(letFoliosCompeteForSingleSlot()),
                pass,
                forEachFolio(CgroupReclaimPlans::splitIfLeftPartlyMapped),
                pass,
                pass);
    }

    private static List<Pfn> mappedFolios(Machine m) {
        return m.folios().keys().stream()
                .filter(folio -> m.mappingsOfFolio(folio) > 0)
                .toList();
    }

    private static Plan forEachFolio(Function<Pfn, Plan> plan) {
        return forEach(m -> m.folios().keys(), plan);
    }

    /** If swap has one free slot and no other, Linux's LRU order decides which folio gets it. */
    private static Plan letFoliosCompeteForSingleSlot() {
        return withState(m -> {
            if (!Allocation.swapHasOnlyOneSlot(m) || m.anySlotInUse(SwapDeviceId.FIRST)) {
                return DO_NOTHING;
            }
            // One alternative for each folio that could come first. It may need a second visit to be freed.
            return either(m.folios().keys().stream()
                    .filter(folio -> !Rmap.of(m, folio).isMlocked(m))
                    .map(folio -> sequence(ReclaimPlans.reclaim(folio), ifPossible(ReclaimPlans.reclaim(folio))))
                    .toArray(Plan[]::new));
        });
    }

    private static Plan passOverAllFolios(List<Pfn> mayBeMissed) {
        return forEachFolio(folio -> {
            Plan visit = usuallyIf(m -> !Rmap.of(m, folio).isMlocked(m), ReclaimPlans.reclaim(folio));
            Predicate<Machine> isOptional = m -> mayBeMissed.contains(folio) || isMappedShmemWhileSwapIsFull(m, folio);
            return when(isOptional, either(visit, DO_NOTHING), /* otherwise= */ visit);
        });
    }

    /** With full swap, reclaim no longer scans shmem, but still unmaps the pages that it has isolated already. */
    private static boolean isMappedShmemWhileSwapIsFull(Machine m, Pfn folio) {
        boolean isSwapFull = Allocation.swapHasOnlyOneSlot(m) && m.anySlotInUse(SwapDeviceId.FIRST);
        return isSwapFull && m.file().holds(folio) && m.mappings(folio) > 0;
    }

    /** For example, part of a lazyfree folio is in a locked VMA, so the first pass has discarded only the rest. */
    private static Plan splitIfLeftPartlyMapped(Pfn folio) {
        return when(
                m -> !m.free(folio) && !m.folio(folio).cached(),
                splitIfPartlyMapped(folio, /* shrinkerMayComeTooLate= */ true));
    }

    /** Splits as the deferred split shrinker does, unless the call ends before the shrinker reaches the folio. */
    private static Plan splitIfPartlyMapped(Pfn folio, boolean shrinkerMayComeTooLate) {
        return withState(m -> {
            Plan split = MigrationPlans.split(folio, /* order= */ 0);
            if (!Rmap.of(m, folio).isPartlyMapped(m)) {
                return usuallyNot(split);
            }
            boolean mayStayWhole = shrinkerMayComeTooLate
                    || m.folio(folio).cached() // Linux may not have queued it for the shrinker
                    || m.folio(folio).lazyFree(); // reclaim may reach it before the shrinker does
            return mayStayWhole ? either(usually(split), DO_NOTHING) : usually(split);
        });
    }
}
