package dev.pagetwin.checker.litmus.plan;

import static dev.pagetwin.checker.litmus.plan.Plans.DO_NOTHING;
import static dev.pagetwin.checker.litmus.plan.Plans.either;
import static dev.pagetwin.checker.litmus.plan.Plans.forEach;
import static dev.pagetwin.checker.litmus.plan.Plans.ifPossible;
import static dev.pagetwin.checker.litmus.plan.Plans.recordModelLimit;
import static dev.pagetwin.checker.litmus.plan.Plans.sequence;
import static dev.pagetwin.checker.litmus.plan.Plans.unsupported;
import static dev.pagetwin.checker.litmus.plan.Plans.usuallyIf;
import static dev.pagetwin.checker.litmus.plan.Plans.when;
import static dev.pagetwin.checker.litmus.plan.Plans.withState;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SwapDeviceId;
import java.util.List;
import java.util.function.Predicate;

/**
 * Builds the {@link Plan} of a write to the cgroup's {@code memory.reclaim}, which reclaims from all processes of a
 * litmus test. {@link ReclaimPlans} has the plan for each single folio.
 *
 * <p>The model has no LRU lists. Where their order decides in Linux, the plan explores each possibility. On a real
 * kernel the cgroup also holds the pages of the executor, the program that makes the test's calls. Reclaim may spend
 * the requested amount or time on these pages, and end before it comes to a folio of the test.
 *
 * <p>Plans are built from the combinators in {@link Plans}. {@code m} is always the state of the model.
 */
final class CgroupReclaimPlans {
    /** The most pages that the executor itself has in the cgroup. */
    private static final int EXECUTOR_PAGES = 32;

    /**
     * Replaces {@link #EXECUTOR_PAGES} if all smaller folio sizes are enabled. The executor's faults then allocate
     * large folios, so it has more pages.
     */
    private static final int EXECUTOR_PAGES_WITH_LARGE_FOLIOS = 160;

    /** The time that reclaim needs to visit every page of a litmus test, and to finish its I/O. */
    private static final int MICROSECONDS_FOR_ALL_PAGES = 10_000;

    /** The most folios for which the plan explores both reclaiming and missing them. Each doubles the outcomes. */
    private static final int MAX_MISSABLE_FOLIOS = 3;

    private CgroupReclaimPlans() {}

    /**
     * Makes three passes over all folios, since a folio may need three visits: the first ends its lazyfree state, the
     * second writes it, and the third frees it.
     *
     * @param requestedPages the amount to reclaim
     * @param microseconds for how much longer the call may try
     */
    static Plan reclaimAll(int requestedPages, int microseconds, FolioSizes sizes) {
        int executorPages = sizes.hasSmallerOrders() ? EXECUTOR_PAGES_WITH_LARGE_FOLIOS : EXECUTOR_PAGES;
        return withState(start -> {
            int testPages = start.folios().sum(folio -> folio.lock() == FolioLock.OFFLINE ? 0 : folio.pages());
            boolean mayEndEarly =
                    requestedPages < testPages + executorPages || microseconds < MICROSECONDS_FOR_ALL_PAGES;
            // A reclaim that ends early may miss any mapped folio.
            List<Pfn> missable = start.folios().keys().stream()
                    .filter(folio -> mayEndEarly && start.mappingsOfFolio(folio) > 0)
                    .toList();
            // With too many such folios, the plan reclaims them all and records that Linux may differ.
            boolean hasTooManyMissable = missable.size() > MAX_MISSABLE_FOLIOS;
            Plan pass = passOverAllFolios(hasTooManyMissable ? List.of() : missable);
            Plan needsLruOrder = unsupported("the order of the LRU lists, for a reclaim of only some pages");
            return sequence(
                    usuallyIf(m -> testPages > requestedPages, needsLruOrder),
                    hasTooManyMissable ? recordModelLimit(PlanLimit.SHORT_RECLAIM) : DO_NOTHING,
                    forEach(m -> m.folios().keys(), folio -> splitIfPartlyMapped(folio, mayEndEarly)),
                    ifPossible(giveOnlySlotToAnyFolio()),
                    pass,
                    forEach(m -> m.folios().keys(), CgroupReclaimPlans::splitIfPartlyDiscarded),
                    pass,
                    pass);
        });
    }

    /**
     * Handles a swap device that has just one slot, which is still free. In Linux, the order of the LRU lists decides
     * which folio gets the slot. Does nothing for any other device.
     */
    private static Plan giveOnlySlotToAnyFolio() {
        return withState(m -> {
            if (!Allocation.swapHasOnlyOneSlot(m) || m.anySlotInUse(SwapDeviceId.FIRST)) {
                return DO_NOTHING;
            }
            // One alternative for each folio that could come first. A folio may need a second visit to be freed.
            return either(m.folios().keys().stream()
                    .filter(folio -> !Rmap.of(m, folio).isMlocked(m))
                    .map(folio -> sequence(ReclaimPlans.reclaim(folio), ifPossible(ReclaimPlans.reclaim(folio))))
                    .toArray(Plan[]::new));
        });
    }

    /** Makes one visit to each folio that is not mlocked. The {@code missable} folios may also be left out. */
    private static Plan passOverAllFolios(List<Pfn> missable) {
        return forEach(m -> m.folios().keys(), folio -> {
            Plan visit = usuallyIf(m -> !Rmap.of(m, folio).isMlocked(m), ReclaimPlans.reclaim(folio));
            Predicate<Machine> mayBeLeftOut = m -> missable.contains(folio) || isMappedShmemWhileSwapIsFull(m, folio);
            return when(mayBeLeftOut, either(visit, DO_NOTHING), visit);
        });
    }

    /**
     * Whether a folio is mapped shmem while swap is full. Reclaim then no longer scans shmem, but still unmaps the
     * pages that it has isolated before. So the folio may be visited or not.
     */
    private static boolean isMappedShmemWhileSwapIsFull(Machine m, Pfn folio) {
        boolean isSwapFull = Allocation.swapHasOnlyOneSlot(m) && m.anySlotInUse(SwapDeviceId.FIRST);
        return isSwapFull && m.file().holds(folio) && m.mappings(folio) > 0;
    }

    /**
     * Splits a lazyfree folio that the first pass has discarded only in part, because a VMA was locked. The deferred
     * split shrinker may or may not come to it in the same call.
     */
    private static Plan splitIfPartlyDiscarded(Pfn folio) {
        return when(
                // The folio is still allocated, and the first pass has not moved it to the swap cache.
                m -> !m.free(folio) && !m.folio(folio).cached(),
                splitIfPartlyMapped(folio, /* mayEndEarly= */ true));
    }

    /**
     * The deferred split shrinker, which splits a partly mapped folio. The folio may also stay whole if the call ends
     * early, if it is in the swap cache (Linux may not have queued it), or if it is lazyfree (reclaim may come to it
     * first).
     */
    private static Plan splitIfPartlyMapped(Pfn folio, boolean mayEndEarly) {
        Predicate<Machine> isPartlyMapped = m -> Rmap.of(m, folio).isPartlyMapped(m);
        Predicate<Machine> mayStayWhole =
                m -> mayEndEarly || m.folio(folio).cached() || m.folio(folio).lazyFree();
        Plan split = usuallyIf(isPartlyMapped, MigrationPlans.split(folio, /* order= */ 0));
        // Where the folio may stay whole, explore both the split and no split.
        return when(isPartlyMapped.and(mayStayWhole), either(split, DO_NOTHING), split);
    }
}
