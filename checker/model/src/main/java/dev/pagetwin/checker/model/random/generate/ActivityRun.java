package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.random.generate.Activities.Activity;
import dev.pagetwin.checker.model.random.generate.Activities.Kind;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.checker.model.twin.steps.Goal;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.SavesTags;
import dev.pagetwin.spec.op.vma.Exit;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A random test run that is made of whole {@link Activities}, such as a write, a swap-out or a migration, on a few
 * pages. Some bugs need a long history of one page: say a swap-in, a migration, a failed save of its tags, and then the
 * reuse of its slot. Random single steps seldom produce such a history, but whole activities often do.
 *
 * <p>One activity in four is suspended after a few steps, so that others race with it. In some runs, allocations fail
 * while tags are saved.
 */
public final class ActivityRun {
    private static final int ACTIVITIES_PER_RUN = 48;

    /** Every run has reclaim and faults, since they move tags. SWAP_OUT is listed twice to be drawn twice as often. */
    private static final List<Kind> KINDS_IN_EVERY_RUN = List.of(Kind.SWAP_OUT, Kind.SWAP_OUT, Kind.READ, Kind.WRITE);

    private final LiveRun run;
    private final RandomNumbers random;
    private final Bounds bounds;
    private final Activities activities;

    /** Takes the steps that finish unfinished calls. At the end of the run, it also reads back and frees all memory. */
    private final Cleanup cleanup;

    /** The suspended activities. Each is a {@link Goal}, which yields the activity's next step on request. */
    private final List<Goal> suspended = new ArrayList<>();

    /**
     * The kinds of activity in this run. As in swarm testing, they are a random subset, so that the same few kinds
     * often act on one page.
     */
    private final List<Kind> kinds = new ArrayList<>(KINDS_IN_EVERY_RUN);

    /** The page that the last activity was about, counted backwards from the last mapped page. */
    private int pageFromEnd;

    /** Out of four steps that save tags, this many get an allocation failure on average. */
    private final int failuresPerFourSaves;

    /** Prepares a run that has just begun, on one of the {@link #presets}. */
    public ActivityRun(LiveRun run, RandomNumbers random) {
        this.run = run;
        this.random = random;
        this.bounds = run.machine().bounds();
        this.activities = new Activities(bounds);
        this.cleanup = Cleanup.withoutRandomChoices(run);
        this.failuresPerFourSaves = random.pick(List.of(0, 0, 2, 4));
        Stream.of(Kind.values()).filter(_ -> random.oneIn(3)).forEach(kinds::add);
    }

    /**
     * The machines for such runs that the design (the implementation under test) supports. On each, a process maps
     * either two private pages, two shmem pages, or a folio of four pages.
     */
    public static List<Preset> presets(Design design) {
        Bounds privatePages = new Bounds(
                /* mms= */ 3,
                /* vas= */ 4,
                /* pages= */ 4,
                /* slots= */ 3,
                /* granules= */ 1,
                /* tags= */ 16,
                /* data= */ 2,
                Activities.SYNC_DEVICE);
        Bounds asyncSwap = privatePages.withProfile(Activities.ASYNC_DEVICE);
        Bounds largeFolio = privatePages
                .withPages(12)
                .withSizes(/* newMms= */ 2, /* newVas= */ 8, /* newSlots= */ 8)
                .withOrder(2);
        // "Offsets" are the pages of the shmem file.
        Bounds shmemPages = privatePages.withOffsets(2);
        // The first machine is listed twice, to get twice as many runs. skipReason() is null if the design supports a
        // machine.
        return Stream.of(privatePages, privatePages, asyncSwap, shmemPages, largeFolio)
                .filter(bounds -> design.skipReason(bounds) == null)
                .map(ActivityRun::presetWithAllOperations)
                .map(preset -> DesignPresets.withProfileOfDesign(preset, design))
                .toList();
    }

    private static Preset presetWithAllOperations(Bounds bounds) {
        return new Preset(
                "whole-calls", "histories of whole calls", bounds, Preset.OPTIONAL_PATHS, /* disabled= */ Set.of());
    }

    /** Takes all steps, with the cleanup. */
    public void run() {
        RandomRaces.enableIn(run, random);
        MmId firstProcess = MmId.of(0);
        // Some runs start without tags, so that mprotect enables them for single pages. That matters most in a large
        // folio.
        boolean hasLargeFolio = bounds.order() > 0;
        boolean startsUntagged = hasLargeFolio ? random.oneIn(2) : random.oneIn(8);
        run.take(activities.processActivities().mmap(firstProcess, /* mte= */ !startsUntagged));
        // Write to a random subset of the mapped pages, and enable tags on them.
        for (Va va : bounds.vaIds().subList(0, activities.rangePages())) {
            if (random.nextBoolean()) {
                run.takeStepsOf(activities.processActivities().write(firstProcess, va));
                run.takeStepsOf(activities.processActivities().enableTags(firstProcess, va));
            }
        }
        for (int i = 0; i < ACTIVITIES_PER_RUN && !run.isOver(); i++) {
            if (!suspended.isEmpty() && random.oneIn(3)) {
                resumeOneOrFinishAll();
            } else {
                beginActivity();
            }
        }
        cleanup.appendReadBackAndTeardown();
    }

    private void beginActivity() {
        Machine m = run.machine();
        MmId mm = random.pick(m.mms().keys());
        Kind kind = random.pick(kinds);
        // There is no activity for exit. Instead, half of the forks become an exit if another process exists.
        if (kind == Kind.FORK && m.mms().size() > 1 && random.nextBoolean()) {
            finishAll();
            cleanup.tryWholeCall(new Exit(mm));
            return;
        }
        // Usually stay on the same page, so that it builds up a history.
        if (random.oneIn(3)) {
            pageFromEnd = random.nextInt(activities.rangePages());
        }
        Goal goal = activities.goalOf(new Activity(kind, mm, pageFromEnd), m);
        boolean suspendsEarly = random.oneIn(4);
        int steps = suspendsEarly ? drawStepsBeforeSuspension() : Activities.MAX_ACTIVITY_STEPS;
        boolean isUnfinished = takeStepsUpTo(goal, steps);
        if (isUnfinished) {
            suspended.add(goal);
        }
    }

    /** Draws 1 to 3 steps for a single page. An activity on a large folio is longer, and may get further. */
    private int drawStepsBeforeSuspension() {
        int folioPages = 1 << bounds.order();
        int maxSteps = 2 + folioPages;
        return 1 + random.nextInt(maxSteps);
    }

    private void resumeOneOrFinishAll() {
        if (random.nextBoolean()) {
            finishAll();
        } else {
            Goal resumed = suspended.remove(random.nextInt(suspended.size()));
            takeStepsUpTo(resumed, Activities.MAX_ACTIVITY_STEPS);
        }
    }

    /**
     * Ends all calls in progress. Unlike resuming, this does not complete the suspended activities. For example, a
     * half-done swap-out leaves its folio in the swap cache.
     */
    private void finishAll() {
        suspended.clear();
        cleanup.finishCalls();
        cleanup.endSwapoff();
    }

    /**
     * Takes at most {@code steps} steps of a goal. Returns true if it stopped at that limit, so that the goal may have
     * more.
     */
    private boolean takeStepsUpTo(Goal goal, int steps) {
        for (int step = 0; step < steps; step++) {
            Op op = run.isOver() ? null : goal.next(run.machine());
            if (op == null) {
                return false;
            }
            boolean succeeded = run.take(maybeFailSave(op));
            if (!succeeded) {
                // End the failed call as the kernel would, and all other calls in progress with it.
                finishAll();
                return false;
            }
        }
        return true;
    }

    /** Returns the step, sometimes with an allocation failure injected if it saves tags. */
    private Op maybeFailSave(Op op) {
        if (!(op instanceof SavesTags save)) {
            return op;
        }
        boolean injectsFailure = random.nextInt(4) < failuresPerFourSaves;
        if (!injectsFailure) {
            return op;
        }
        // A loose comparison, such as Compare.REFINEMENT, lets the design allocate in its own way. Then the failure may
        // hit a random one of the step's allocations.
        boolean failsRandomAllocation = run.twin().comparison().permitsDesignChoices() && random.nextBoolean();
        Op.Alloc failure = failsRandomAllocation ? RandomGoals.SaveFailures.draw(bounds, random) : Op.Alloc.FAILS;
        Op failingStep = save.withTagalloc(failure);
        boolean specificationAccepts = failingStep.guard(run.machine()) == null;
        return specificationAccepts && run.allows(failingStep) ? failingStep : op;
    }
}
