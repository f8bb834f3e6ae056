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
import java.util.stream.Stream;

/**
 * Makes each allocation of a folio's tag save fail in turn, as SQLite's out-of-memory tests do: alone and with all
 * later ones, for each subset of tagged pages, with and without an earlier save.
 */
record FailingSaves(Preset preset) implements ExhaustiveRun {
    private static final MmId MM = MmId.of(0);
    private static final Va START = Va.of(0);

    /** A save that allocates more often does so in a loop, whose further rounds would test nothing new. */
    private static final int MAX_ALLOCATIONS_PER_PAGE = 8;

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
        Bounds shmemPage = privatePage.withOffsets(1);
        Bounds largeFolio = privatePage
                .withPages(8)
                .withSizes(/* newMms= */ 1, /* newVas= */ 8, /* newSlots= */ 8)
                .withOrder(2);
        return Stream.of(privatePage, shmemPage, largeFolio)
                .filter(bounds -> design.skipReason(bounds) == null)
                .map(bounds -> Preset.withAllOperations("failing-saves", "each allocation of a save", bounds))
                .map(preset -> new FailingSaves(DesignPresets.withProfileOfDesign(preset, design)))
                .toList();
    }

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
            // Unless the comparison is loose, the design must allocate as the reference does: once for each tagged
            // page.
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
            int allocations = runCase(run, taggedPageMask, savedBefore, Op.Alloc.failsFrom(nth));
            // If the save needed fewer than n allocations, earlier rounds have already failed each of them.
            if (allocations < nth) {
                return;
            }
            // Failing only the nth is a new case only if the design kept allocating after the failure.
            if (allocations > nth) {
                runCase(run, taggedPageMask, savedBefore, Op.Alloc.failsAt(nth));
            }
        }
    }

    /** Returns the most allocations that one save has tried, or 0 if the run cannot go on. */
    private int runCase(LiveRun run, int taggedPageMask, boolean savedBefore, Op.Alloc allocationFailure) {
        Cleanup cleanup = Cleanup.withoutRandomChoices(run);
        if (!cleanup.isReadyForNextCase()) {
            return 0;
        }
        Activities activities = new Activities(preset.bounds());
        // Comparing whole states is slow, so do it only during the swap-out.
        run.compareEvery(NEVER);
        run.takeIfEnabled(activities.mmap(MM, /* mte= */ false));
        run.takeStepsOf(activities.write(MM, START));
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
        cleanup.appendWithSurvivor(MM);
        return allocations;
    }

    private void storeTags(LiveRun run, Activities activities, int taggedPageMask) {
        for (int page = 0; page < pages(); page++) {
            boolean isTagged = (taggedPageMask & (1 << page)) != 0;
            if (isTagged) {
                run.takeStepsOf(activities.enableTags(MM, START.plus(page)));
                run.takeStepsOf(activities.write(MM, START.plus(page)));
            }
        }
    }

    /** Returns the most allocations that one save has tried. */
    private static int swapOut(LiveRun run, Goal reclaim, Op.Alloc allocationFailure) {
        int allocations = 0;
        boolean lastStepSucceeded = true;
        for (Op op = reclaim.next(run.machine()); op != null && lastStepSucceeded; op = reclaim.next(run.machine())) {
            Op failingSave = op instanceof SavesTags save ? save.withTagalloc(allocationFailure) : null;
            if (failingSave != null && run.canTake(failingSave)) {
                lastStepSucceeded = run.take(failingSave);
                allocations = Math.max(allocations, run.twin().implementation().allocationsOfLastStep());
            } else {
                lastStepSucceeded = run.take(op);
            }
        }
        return allocations;
    }
}
