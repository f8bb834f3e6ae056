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
 * A run that makes each allocation fail in turn while the design saves a folio's tags for swap-out, as SQLite's
 * out-of-memory tests do. It tries every combination of:
 *
 * <ul>
 *   <li>which of the folio's pages have tags;
 *   <li>whether the tags were saved before;
 *   <li>which allocation fails;
 *   <li>whether only that allocation fails, or all later ones too.
 * </ul>
 *
 * <p>Each case starts from an empty machine, and frees everything at its end.
 */
record FailingSaves(Preset preset) implements ExhaustiveRun {
    private static final MmId MM = MmId.of(0);
    private static final Va START = Va.of(0);

    /**
     * The limit on allocations to fail, for each page. A save that allocates more often does so in a loop, and further
     * rounds of that loop would test nothing new.
     */
    private static final int MAX_ALLOCATIONS_PER_PAGE = 8;

    /**
     * The runs that apply to a design: one for a private page, one for a shmem page, and one for a folio of four pages.
     */
    static List<FailingSaves> all(Design design) {
        Bounds page = new Bounds(
                /* mms= */ 1,
                /* vas= */ 2,
                /* pages= */ 2,
                /* slots= */ 2,
                /* granules= */ 1,
                /* tags= */ 16,
                /* data= */ 2,
                Activities.SYNC_DEVICE);
        return Stream.of(
                        page,
                        page.withOffsets(1),
                        page.withPages(8).withSizes(1, 8, 8).withOrder(2))
                .filter(bounds -> design.skipReason(bounds) == null)
                .map(bounds -> new Preset("failing-saves", "each allocation of a save", bounds, Preset.MORE, Set.of()))
                .map(preset -> new FailingSaves(DesignPresets.withProfileOfDesign(preset, design)))
                .toList();
    }

    private int pages() {
        return 1 << preset.bounds().order();
    }

    @Override
    public int expectedSteps() {
        // About 100 steps for each subset of tagged pages.
        return 100 << pages();
    }

    @Override
    public void run(LiveRun run) {
        int subsetsOfPages = 1 << pages();
        for (int taggedPageMask = 1; taggedPageMask < subsetsOfPages; taggedPageMask++) {
            // A design that must match the reference exactly allocates once for each tagged page.
            int maxAllocations = run.twin().comparison().permitsDesignChoices()
                    ? MAX_ALLOCATIONS_PER_PAGE * pages()
                    : Integer.bitCount(taggedPageMask);
            failEachAllocation(run, taggedPageMask, /* savedBefore= */ false, maxAllocations);
            failEachAllocation(run, taggedPageMask, /* savedBefore= */ true, maxAllocations);
        }
    }

    /** @param taggedPageMask a bit for each page of the folio */
    private void failEachAllocation(LiveRun run, int taggedPageMask, boolean savedBefore, int maxAllocations) {
        for (int nth = 1; nth <= maxAllocations; nth++) {
            int allocations = runCase(run, taggedPageMask, savedBefore, Op.Alloc.failsFrom(nth));
            // The save has not reached the nth allocation, so every allocation has had its turn.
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
    private int runCase(LiveRun run, int taggedPageMask, boolean savedBefore, Op.Alloc failing) {
        if (run.isOver() || !Cleanup.leftOver(run.machine()).isEmpty()) {
            return 0;
        }
        Activities activities = new Activities(preset.bounds());
        Cleanup cleanup = Cleanup.of(run);
        // To save time, the states are compared after every step only during the swap-out.
        run.compareEvery(Integer.MAX_VALUE);
        run.takeIfEnabled(activities.ofProcess().mmap(MM, /* mte= */ false));
        run.takeStepsOf(activities.ofProcess().write(MM, START));
        storeTags(run, activities, taggedPageMask);
        if (savedBefore) {
            run.takeStepsOf(activities.begin(new Activity(Kind.WRITE_BACK, MM), run.machine()));
            storeTags(run, activities, taggedPageMask);
        }
        run.compareEvery(1);
        int allocations = swapOut(run, activities.begin(new Activity(Kind.SWAP_OUT, MM), run.machine()), failing);
        run.compareEvery(Integer.MAX_VALUE);
        cleanup.appendKeeping(MM);
        return allocations;
    }

    private void storeTags(LiveRun run, Activities activities, int taggedPageMask) {
        for (int page = 0; page < pages(); page++) {
            boolean isTagged = (taggedPageMask & (1 << page)) != 0;
            if (isTagged) {
                run.takeStepsOf(activities.ofProcess().enableTags(MM, START.plus(page)));
                run.takeStepsOf(activities.ofProcess().write(MM, START.plus(page)));
            }
        }
    }

    /**
     * Takes reclaim's steps, with the failure injected into each save. Returns the most allocations that a save tried.
     */
    private static int swapOut(LiveRun run, Goal reclaim, Op.Alloc failing) {
        int allocations = 0;
        boolean lastStepSucceeded = true;
        for (Op op = reclaim.next(run.machine()); op != null && lastStepSucceeded; op = reclaim.next(run.machine())) {
            Op injected = op instanceof SavesTags save ? save.withTagalloc(failing) : op;
            // guard() is null if the specification accepts the step.
            boolean injects = op instanceof SavesTags && injected.guard(run.machine()) == null && run.allows(injected);
            lastStepSucceeded = run.take(injects ? injected : op);
            if (injects) {
                allocations = Math.max(allocations, run.twin().implementation().allocationsOfLastStep());
            }
        }
        return allocations;
    }
}
