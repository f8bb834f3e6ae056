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
import java.util.stream.Stream;

/**
 * A random run of whole {@link Activities} on a few pages. Some bugs need a long history of one page, which random
 * single steps seldom produce. One activity in four is suspended after a few steps, so that others race with it.
 */
public final class ActivityRun {
    private static final int ACTIVITIES_PER_RUN = 48;

    /** Every run has reclaim and faults, since they move tags. SWAP_OUT is drawn twice as often. */
    private static final List<Kind> KINDS_IN_EVERY_RUN = List.of(Kind.SWAP_OUT, Kind.SWAP_OUT, Kind.READ, Kind.WRITE);

    private final LiveRun run;
    private final RandomNumbers random;
    private final Bounds bounds;
    private final Activities activities;

    private final Cleanup cleanup;

    private final List<Goal> suspended = new ArrayList<>();

    /** A random subset, as in swarm testing, so that the same few kinds often act on one page. */
    private final List<Kind> kinds = new ArrayList<>(KINDS_IN_EVERY_RUN);

    private int pageFromEnd;

    /** Out of four steps that save tags, this many get an allocation failure on average. */
    private final int failuresPerFourSaves;

    public ActivityRun(LiveRun run, RandomNumbers random) {
        this.run = run;
        this.random = random;
        this.bounds = run.machine().bounds();
        this.activities = new Activities(bounds);
        this.cleanup = Cleanup.withoutRandomChoices(run);
        this.failuresPerFourSaves = random.pick(List.of(0, 0, 2, 4));
        Stream.of(Kind.values()).filter(_ -> random.oneIn(3)).forEach(kinds::add);
    }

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
        Bounds shmemPages = privatePages.withOffsets(2);
        // The first machine is listed twice, to get twice as many runs.
        return Stream.of(privatePages, privatePages, asyncSwap, shmemPages, largeFolio)
                .filter(bounds -> design.skipReason(bounds) == null)
                .map(ActivityRun::presetWithAllOperations)
                .map(preset -> DesignPresets.withProfileOfDesign(preset, design))
                .toList();
    }

    private static Preset presetWithAllOperations(Bounds bounds) {
        return Preset.withAllOperations("whole-calls", "histories of whole calls", bounds);
    }

    public void run() {
        RandomRaces.enableIn(run, random);
        MmId firstProcess = MmId.of(0);
        // Some runs start without tags, so that mprotect enables them for single pages. That matters most in a large
        // folio.
        boolean hasLargeFolio = bounds.order() > 0;
        boolean startsUntagged = hasLargeFolio ? random.oneIn(2) : random.oneIn(8);
        run.take(activities.mmap(firstProcess, /* mte= */ !startsUntagged));
        for (Va va : bounds.vaIds().subList(0, activities.rangePages())) {
            if (random.nextBoolean()) {
                run.takeStepsOf(activities.write(firstProcess, va));
                run.takeStepsOf(activities.enableTags(firstProcess, va));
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

    /** 1 to 3 steps for a single page. An activity on a large folio is longer, and may get further. */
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
     * Ends all calls, but does not complete the activities: a half-done swap-out leaves its folio in the swap cache.
     */
    private void finishAll() {
        suspended.clear();
        cleanup.finishCalls();
        cleanup.endSwapoff();
    }

    /** Returns true if it stopped at the limit, so that the goal may have more. */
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

    private Op maybeFailSave(Op op) {
        if (!(op instanceof SavesTags save)) {
            return op;
        }
        boolean injectsFailure = random.nextInt(4) < failuresPerFourSaves;
        if (!injectsFailure) {
            return op;
        }
        // A loose comparison lets the design allocate in its own way, so any of its allocations may fail.
        boolean failsRandomAllocation = run.twin().comparison().permitsDesignChoices() && random.nextBoolean();
        Op.Alloc failure = failsRandomAllocation ? RandomGoals.SaveFailures.draw(bounds, random) : Op.Alloc.FAILS;
        Op failingStep = save.withTagalloc(failure);
        return run.canTake(failingStep) ? failingStep : op;
    }
}
