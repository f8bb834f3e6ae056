package dev.pagetwin.checker.model.twin;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.guard.ThrowSites;
import dev.pagetwin.checker.model.guard.Watchdog;
import dev.pagetwin.checker.model.twin.steps.Goal;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A run in progress on a {@link Twin}. It is over at its first failure or its step limit, and then ignores further
 * steps. Some settings save time by skipping checks of the state, which {@link #checkState} makes up for.
 */
public final class LiveRun {
    private final Twin twin;

    /** A live view of the twin's list. */
    private final List<Op> ops;

    // ---- the settings

    private Predicate<Op> restriction = _ -> true;

    private long maxSteps = Long.MAX_VALUE;

    private Consumer<Op> afterEachStep = _ -> {};

    private BiFunction<Op, Machine, Op> raceAdder = (op, _) -> op;

    private @Nullable Op noOpStep;

    private IntPredicate isNoOpStepDue = _ -> false;

    /** Always true on a large machine. */
    private boolean skipsInvariantsWhileEqual;

    private IntPredicate comparesAtStep = _ -> true;

    // ---- what has happened

    private boolean hasRuledOutStep;

    private boolean skippedComparison;

    // ---- probes

    /** A faulty kernel may change its state in a probe, so the replay of a failure needs the probes too. */
    private final List<Op> opsAndProbes;

    private @Nullable QuickChecks probeChecks;

    private boolean probeFailed;

    /** Starts a run that continues after the steps that the twin has already taken. */
    public LiveRun(Twin twin) {
        this.twin = twin;
        this.ops = twin.ops();
        this.opsAndProbes = new ArrayList<>(ops);
        this.skipsInvariantsWhileEqual = ModelSize.isLarge(twin.machine().bounds());
    }

    /**
     * @throws NotApplicable if the design does not apply to such a machine, or throws while it boots there
     * @throws UnshrunkFailure if the reference implementation crashes while it boots, so that there are no steps to
     *     shrink
     */
    public static LiveRun boot(Bounds bounds, Design design, Compare compare) throws NotApplicable {
        String skipReason = design.skipReason(bounds);
        if (skipReason != null) {
            throw new NotApplicable(skipReason);
        }
        try {
            return new LiveRun(new Twin(bounds, design, compare, RunObserver.NONE));
        } catch (UnshrunkFailure crash) {
            throw crash;
        } catch (RuntimeException | LinkageError e) {
            // An Unsupported is a limit of pagetwin. Otherwise the design is to blame.
            Unsupported.rethrow(e);
            throw new NotApplicable("the design does not boot within these bounds, " + ThrowSites.describe(e));
        }
    }

    // ---- settings, each for the steps from now on

    public LiveRun restrictedTo(Predicate<Op> allowed) {
        restriction = allowed;
        return this;
    }

    public LiveRun limitedTo(long steps) {
        maxSteps = steps;
        return this;
    }

    public LiveRun afterEachStep(Consumer<Op> listener) {
        afterEachStep = listener;
        return this;
    }

    /** {@code addRace} maps a step and the state before it to that step, with or without a race. */
    public LiveRun withRaces(BiFunction<Op, Machine, Op> addRace) {
        raceAdder = addRace;
        return this;
    }

    /** Inserts a step without effect, such as a snapshot, whenever {@code isDue} accepts the number of steps so far. */
    public LiveRun insertingNoOpStep(Op step, IntPredicate isDue) {
        noOpStep = step;
        isNoOpStepDue = isDue;
        return this;
    }

    /** While both sides are in exactly the same state, the invariants would only test the specification. */
    public LiveRun skippingInvariantsWhileEqual() {
        skipsInvariantsWhileEqual = true;
        return this;
    }

    /** Most other steps check only their result, their events, the tags of pages and the use of tag storage. */
    public LiveRun compareEvery(int steps) {
        return comparingAt(number -> number % steps == 0);
    }

    /** A long replay compares whole states only at intervals and after the last step, since more would be too slow. */
    public LiveRun withReplayLength(int length) {
        Bounds bounds = machine().bounds();
        return comparingAt(number -> ModelSize.comparesInReplay(bounds, number, length));
    }

    /** Compares the whole states only after the steps with these numbers, counted from 1. */
    LiveRun comparingAt(IntPredicate stepNumbers) {
        comparesAtStep = stepNumbers;
        return this;
    }

    // ---- steps

    /**
     * Does nothing if the run is over or the operation is not allowed. Both sides must reject the same steps.
     *
     * @return true if the step has run without a rejection or an error, and the run is not over
     * @throws Unsupported if the design, or one of the checks, exceeds a limit of pagetwin
     */
    public boolean take(Op chosen) {
        if (isOver() || !allows(chosen)) {
            return false;
        }
        Op inserted = noOpStep;
        if (inserted != null && isNoOpStepDue.test(ops.size()) && !runAndCheck(inserted)) {
            return false;
        }
        return runAndCheck(raceAdder.apply(chosen, machine()));
    }

    private boolean runAndCheck(Op op) {
        // If this step never returns, the watchdog calls reportHang().
        Watchdog.beginStep(this::reportHang);
        opsAndProbes.add(op);
        int stepNumber = ops.size() + 1;
        skippedComparison = !comparesAtStep.test(stepNumber);
        if (skippedComparison) {
            twin.stepWithoutStateComparison(op);
        } else if (skipsInvariantsWhileEqual) {
            twin.stepSkippingInvariants(op);
        } else {
            twin.step(op);
        }
        Result result = twin.result();
        if (divergence() == null) {
            afterEachStep.accept(op);
        }
        boolean succeeded = !(result instanceof Result.Failed || result instanceof Result.Rejected);
        return succeeded && !isOver();
    }

    /** Like {@link #take}, but leaves out a step that the specification would reject. */
    public boolean takeIfEnabled(Op op) {
        return !isOver() && isEnabled(op) && take(op);
    }

    private boolean isEnabled(Op op) {
        return op.guard(machine()) == null;
    }

    /** Whether the specification accepts the step now, and the run {@link #allows} it. */
    public boolean canTake(Op op) {
        return isEnabled(op) && allows(op);
    }

    /** Returns false if a step does not succeed or the run ends first. */
    public boolean takeStepsOf(Goal goal) {
        while (!isOver()) {
            Op op = goal.next(machine());
            if (op == null) {
                return true;
            }
            if (!take(op)) {
                break;
            }
        }
        return false;
    }

    /** Checks that the implementation rejects what the specification rejects. It is cheap, and counts as no step. */
    public void probeRejection(Op op) {
        Rejection reason = op.guard(machine());
        if (reason == null || isOver() || !allows(op)) {
            return;
        }
        QuickChecks checks = probeChecks();
        // A probe runs the design, and so can hang like a step.
        Watchdog.beginStep(this::reportHang);
        opsAndProbes.add(op);
        probeFailed = !checks.isRejected(op, reason);
    }

    private QuickChecks probeChecks() {
        if (probeChecks == null) {
            probeChecks = new QuickChecks(twin.implementation());
        }
        return probeChecks;
    }

    /** Checks nothing before the first step, after a failure, or with {@link Compare#RESULTS}. */
    public void checkState() {
        if (!hasFailed() && !ops.isEmpty()) {
            twin.checkState();
            skippedComparison = false;
        }
    }

    public void checkStateIfSkipped() {
        if (skippedComparison) {
            checkState();
        }
    }

    // ---- the run so far

    public Twin twin() {
        return twin;
    }

    /** Only for a design with a trylock is it worth testing steps during which another CPU holds the lock. */
    public boolean triesLocks() {
        Design design = twin.design();
        return design != null && design.triesLocks();
    }

    public Machine machine() {
        return twin.machine();
    }

    /** A live view of the steps so far. */
    public List<Op> ops() {
        return ops;
    }

    /** A live view of the specification's result of each step. */
    public List<Result> results() {
        return twin.results();
    }

    public Run recorded() {
        return new Run(List.copyOf(ops), List.copyOf(results()), divergence());
    }

    public @Nullable Divergence divergence() {
        return twin.divergence();
    }

    public boolean hasFailed() {
        return divergence() != null || probeFailed;
    }

    public boolean isOver() {
        return hasFailed() || ops.size() >= maxSteps;
    }

    /** Remembers a refusal, for {@link #wasRestricted()}. */
    public boolean allows(Op op) {
        boolean allowed = restriction.test(op);
        hasRuledOutStep |= !allowed;
        return allowed;
    }

    public boolean wasRestricted() {
        return hasRuledOutStep;
    }

    /**
     * Replays a failed run on a new kernel, with more checks, to find the first step that is wrong.
     *
     * @throws Unsupported if a user's Java class does not fail again
     * @throws UnshrunkFailure if any other design does not fail again. The failure is then reported with all its steps
     */
    public Run replayFailure(Design design) {
        return new FailureReplay(twin, opsAndProbes, probeFailed).replayOn(design);
    }

    /**
     * Called by the {@link Watchdog} on another thread. Does nothing for a twin without a design, which the report
     * needs.
     *
     * @throws UnshrunkFailure to end the check with a report of the hang
     */
    private void reportHang(StackTraceElement loop) {
        Design design = twin.design();
        if (design != null) {
            throw UnshrunkFailure.endless(design, machine().bounds(), twin.comparison(), opsAndProbes, loop);
        }
    }
}
