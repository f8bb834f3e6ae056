package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.random.generate.Activities.Activity;
import dev.pagetwin.checker.model.random.generate.Activities.Kind;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.checker.model.twin.steps.Goal;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.SavesTags;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A test run that makes each allocation fail in turn while a folio's tags are saved for swap-out, as SQLite's
 * out-of-memory tests do. The <em>design</em> is the implementation under test. The run tries every combination of:
 *
 * <ul>
 *   <li>which of the folio's pages have tags;
 *   <li>whether the tags were saved before;
 *   <li>which allocation fails;
 *   <li>whether only that allocation fails, or all later ones too.
 * </ul>
 *
 * <p>Each case starts from an empty machine, and frees everything at its end.
 *
 * @param preset the size of the machine, and the operations that are allowed
 */
record FailingSaves(Preset preset) implements ExhaustiveRun {
    private static final MmId MM = MmId.of(0);
    private static final Va START = Va.of(0);

    // The values for LiveRun.compareEvery: compare the states after each step, or leave those comparisons out.
    private static final int EACH_STEP = 1;
    private static final int NEVER = Integer.MAX_VALUE;

    /**
     * At most this many allocations for each page of the folio are made to fail. A save that allocates more often does
     * so in a loop, and further rounds of that loop would test nothing new.
     */
    private static final int MAX_ALLOCATIONS_PER_PAGE = 8;

    /**
     * The runs that apply to a design: one for a private page, one for a shmem page, and one for a folio of four pages.
     */
    static List<FailingSaves> all(Design design) {
        Bounds privatePage = new Bounds(
                /* mms= */ 1,
                /* vas= */ 2,
                /* pages= */ 2,
                /* slots= */ 2,
                /* granules= */ 1,
                /* tags= */ 16,
                /* data= */ 2,
                Activities.SYNC_DEVICE);
        // "Offsets" are the pages of the shmem file.
        Bounds shmemPage = privatePage.withOffsets(1);
        Bounds largeFolio = privatePage
                .withPages(8)
                .withSizes(/* newMms= */ 1, /* newVas= */ 8, /* newSlots= */ 8)
                .withOrder(2);
        // skipReason() is null if the design supports a machine. Each preset allows all operations, and gets the
        // design's own settings (its "profile") for when tags are saved and zeroed.
        return Stream.of(privatePage, shmemPage, largeFolio)
                .filter(bounds -> design.skipReason(bounds) == null)
                .map(bounds -> new Preset(
                        "failing-saves", "each allocation of a save", bounds, Preset.OPTIONAL_PATHS, Set.of()))
                .map(preset -> new FailingSaves(DesignPresets.withProfileOfDesign(preset, design)))
                .toList();
    }

    /** The number of pages in the folio. */
    private int pages() {
        return 1 << preset.bounds().order();
    }

    @Override
    public int expectedSteps() {
        int subsetsOfPages = 1 << pages();
        // About 100 steps for each subset of tagged pages.
        return 100 * subsetsOfPages;
    }

    @Override
    public void run(LiveRun run) {
        int subsetsOfPages = 1 << pages();
        for (int taggedPageMask = 1; taggedPageMask < subsetsOfPages; taggedPageMask++) {
            // A loose comparison, such as Compare.REFINEMENT, lets the design allocate in its own way. Otherwise it
            // must allocate as pagetwin's reference implementation does: once for each tagged page.
            boolean allocatesInOwnWay = run.twin().comparison().permitsDesignChoices();
            int maxAllocations =
                    allocatesInOwnWay ? MAX_ALLOCATIONS_PER_PAGE * pages() : Integer.bitCount(taggedPageMask);
            failEachAllocation(run, taggedPageMask, /* savedBefore= */ false, maxAllocations);
            failEachAllocation(run, taggedPageMask, /* savedBefore= */ true, maxAllocations);
        }
    }

    /** @param taggedPageMask bit i is set if page i of the folio has tags */
    private void failEachAllocation(LiveRun run, int taggedPageMask, boolean savedBefore, int maxAllocations) {
        for (int nth = 1; nth <= maxAllocations; nth++) {
            // Fail the nth allocation and all later ones.
            int allocations = runCase(run, taggedPageMask, savedBefore, Op.Alloc.failsFrom(nth));
            // If the save needed fewer than n allocations, earlier rounds have already failed each of them.
            if (allocations < nth) {
                return;
            }
            // Also fail only the nth allocation. That is a new case only if the design kept allocating after the
            // failure.
            if (allocations > nth) {
                runCase(run, taggedPageMask, savedBefore, Op.Alloc.failsAt(nth));
            }
        }
    }

    /**
     * Maps and tags the folio, swaps it out with the failure injected, and cleans up. Returns the most allocations that
     * one save has tried, or 0 if the run cannot go on.
     */
    private int runCase(LiveRun run, int taggedPageMask, boolean savedBefore, Op.Alloc allocationFailure) {
        // Stop if the previous case has failed, or has left calls, pages or slots behind.
        if (run.isOver() || !Cleanup.leftOver(run.machine()).isEmpty()) {
            return 0;
        }
        Activities activities = new Activities(preset.bounds());
        Cleanup cleanup = Cleanup.withoutRandomChoices(run);
        // Comparing the design's whole state with the specification's is slow. Do that only during the swap-out.
        run.compareEvery(NEVER);
        // The pages start without tags. storeTags() then gives tags to those that the mask selects.
        run.takeIfEnabled(activities.processActivities().mmap(MM, /* mte= */ false));
        run.takeStepsOf(activities.processActivities().write(MM, START));
        storeTags(run, activities, taggedPageMask);
        if (savedBefore) {
            // Save the tags once while the folio stays in memory, and then change them.
            run.takeStepsOf(activities.goalOf(new Activity(Kind.WRITE_BACK, MM), run.machine()));
            storeTags(run, activities, taggedPageMask);
        }
        run.compareEvery(EACH_STEP);
        Goal reclaim = activities.goalOf(new Activity(Kind.SWAP_OUT, MM), run.machine());
        int allocations = swapOut(run, reclaim, allocationFailure);
        run.compareEvery(NEVER);
        // Read back and free all memory, but keep the process alive for the next case.
        cleanup.appendWithSurvivor(MM);
        return allocations;
    }

    private void storeTags(LiveRun run, Activities activities, int taggedPageMask) {
        for (int page = 0; page < pages(); page++) {
            boolean isTagged = (taggedPageMask & (1 << page)) != 0;
            if (isTagged) {
                run.takeStepsOf(activities.processActivities().enableTags(MM, START.plus(page)));
                run.takeStepsOf(activities.processActivities().write(MM, START.plus(page)));
            }
        }
    }

    /**
     * Takes the steps that {@code reclaim} yields, and injects the failure into each step that saves tags. Returns the
     * most allocations that such a step has tried.
     */
    private static int swapOut(LiveRun run, Goal reclaim, Op.Alloc allocationFailure) {
        int allocations = 0;
        boolean lastStepSucceeded = true;
        for (Op op = reclaim.next(run.machine()); op != null && lastStepSucceeded; op = reclaim.next(run.machine())) {
            Op failingSave = op instanceof SavesTags save ? save.withTagalloc(allocationFailure) : null;
            if (failingSave != null && canTake(run, failingSave)) {
                lastStepSucceeded = run.take(failingSave);
                allocations = Math.max(allocations, run.twin().implementation().allocationsOfLastStep());
            } else {
                lastStepSucceeded = run.take(op);
            }
        }
        return allocations;
    }

    private static boolean canTake(LiveRun run, Op op) {
        boolean specificationAccepts = op.guard(run.machine()) == null;
        return specificationAccepts && run.allows(op);
    }
}
