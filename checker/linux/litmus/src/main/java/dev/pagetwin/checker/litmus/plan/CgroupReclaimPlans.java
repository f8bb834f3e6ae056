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
 * Builds the {@link Plan} of a write to the cgroup's {@code memory.reclaim}, which reclaims from all processes of a
 * litmus test. The plan says which operations of the specification (the model) the write runs. {@link ReclaimPlans} has
 * the plan for each single folio.
 *
 * <p>On a real kernel, a program called the <em>executor</em> makes the test's calls, and its own pages are in the
 * cgroup too. Reclaim may use up the requested amount or time on these pages. It then ends early, and <em>misses</em>
 * some folios of the test. The order of the LRU lists decides which folios it misses. The model has no LRU lists, so
 * the plan explores each possibility, unless more than {@link #MAX_FOLIOS_TO_MISS} folios are mapped.
 *
 * <p>The combinators come from {@link Plans}. {@code either} explores all its alternatives. {@code usually},
 * {@code usuallyNot} and {@code usuallyIf} give Linux's normal choice, where a kernel would also be free to choose
 * otherwise. {@code m} is always the state of the model.
 */
final class CgroupReclaimPlans {
    /** The most pages that the executor itself has in the cgroup. */
    private static final int EXECUTOR_PAGES = 32;

    /** The most pages of the executor if the test enables several folio sizes, which its own faults then use too. */
    private static final int EXECUTOR_PAGES_WITH_LARGE_FOLIOS = 160;

    /** The time that reclaim needs to visit every page of a litmus test, and to finish its I/O. */
    private static final int MICROSECONDS_FOR_ALL_PAGES = 10_000;

    /** The most folios for which the plan explores both reclaiming and missing them. Each folio doubles the runs. */
    private static final int MAX_FOLIOS_TO_MISS = 3;

    private CgroupReclaimPlans() {}

    /**
     * The plan of the whole write.
     *
     * @param requestedPages the amount to reclaim
     * @param microseconds the extra time for which the call may keep trying
     */
    static Plan reclaimAll(int requestedPages, int microseconds, FolioSizes sizes) {
        int executorPages = sizes.hasSmallerOrders() ? EXECUTOR_PAGES_WITH_LARGE_FOLIOS : EXECUTOR_PAGES;
        return withState(m -> {
            // The pages of the test that can be reclaimed. A soft-offlined page does not count.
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
            // A model limit means that Linux may differ, so the affected values are reported as unknown.
            Plan noteUnexploredMisses = areTooManyToExplore ? recordModelLimit(PlanLimit.SHORT_RECLAIM) : DO_NOTHING;
            return sequence(giveUpIfTooFewPages, noteUnexploredMisses, splitAndReclaim(pass, mayEndEarly));
        });
    }

    /**
     * Splits the partly mapped folios, and makes three passes over all folios. A folio may need all three: the first
     * ends its lazyfree state, the second writes it, and the third frees it.
     */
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

    /** Runs a plan for each folio that exists when this point is reached. */
    private static Plan forEachFolio(Function<Pfn, Plan> plan) {
        return forEach(m -> m.folios().keys(), plan);
    }

    /**
     * Handles a swap device that has just one slot, which is still free. In Linux, the order of the LRU lists decides
     * which folio gets the slot. Does nothing for any other device.
     */
    private static Plan letFoliosCompeteForSingleSlot() {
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

    /** Visits each folio that is not mlocked. For a folio that reclaim may miss, also explores skipping it. */
    private static Plan passOverAllFolios(List<Pfn> mayBeMissed) {
        return forEachFolio(folio -> {
            Plan visit = usuallyIf(m -> !Rmap.of(m, folio).isMlocked(m), ReclaimPlans.reclaim(folio));
            Predicate<Machine> isOptional = m -> mayBeMissed.contains(folio) || isMappedShmemWhileSwapIsFull(m, folio);
            return when(isOptional, either(visit, DO_NOTHING), /* otherwise= */ visit);
        });
    }

    /**
     * Whether a folio is mapped shmem while swap is full. With full swap, reclaim no longer scans shmem. But it still
     * unmaps the pages that it isolated before swap became full. So reclaim may or may not visit this folio.
     */
    private static boolean isMappedShmemWhileSwapIsFull(Machine m, Pfn folio) {
        boolean isSwapFull = Allocation.swapHasOnlyOneSlot(m) && m.anySlotInUse(SwapDeviceId.FIRST);
        return isSwapFull && m.file().holds(folio) && m.mappings(folio) > 0;
    }

    /**
     * Splits a folio that is partly mapped after the first pass, and is not in the swap cache. For example, a part of a
     * lazyfree folio is in a locked VMA, so that the pass has discarded only the rest.
     */
    private static Plan splitIfLeftPartlyMapped(Pfn folio) {
        return when(
                m -> !m.free(folio) && !m.folio(folio).cached(),
                splitIfPartlyMapped(folio, /* shrinkerMayComeTooLate= */ true));
    }

    /**
     * Splits a partly mapped folio, as the deferred split shrinker does.
     *
     * @param shrinkerMayComeTooLate whether the call may end before the shrinker reaches the folio
     */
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
