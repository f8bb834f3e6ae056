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
 * A run in progress. The caller (a random test, a script or a replay) chooses steps and passes them to {@link #take},
 * which runs them on a {@link Twin}: the specification and an implementation in lockstep. At the end the caller may
 * pass the run to {@code cleanup.Cleanup}, whose steps read all memory back and free it. A run is over at its first
 * failure or at its step limit, and then ignores further steps.
 *
 * <p>The implementation is a small kernel with a {@link Design}, the scheme for managing memory tags that is under
 * test. A step fails with a {@link Divergence} if the two sides differ, or if the state breaks an invariant.
 *
 * <p>Between steps, the caller may change settings, as in {@code run.limitedTo(1000).compareEvery(16)}. Some settings
 * save time by skipping checks of the state. {@link #checkState} makes up for that by checking the current state.
 */
public final class LiveRun {
    private final Twin twin;

    /** The steps so far. This is a live view of the twin's list, so it grows with each step. */
    private final List<Op> ops;

    // ---- the settings

    /** Accepts the operations that the user allows. The user may restrict a run to some kinds of operation. */
    private Predicate<Op> restriction = _ -> true;

    /** The number of steps at which the run is over. */
    private long maxSteps = Long.MAX_VALUE;

    /** Is called after each step that passes its checks. */
    private Consumer<Op> afterEachStep = _ -> {};

    /** See {@link #withRaces}. */
    private BiFunction<Op, Machine, Op> raceAdder = (op, _) -> op;

    /** The step that {@link #insertingNoOpStep} inserts; null if no step is inserted. */
    private @Nullable Op noOpStep;

    /** Gets the number of steps so far, and says whether to insert the {@link #noOpStep} now. */
    private IntPredicate isNoOpStepDue = _ -> false;

    /** See {@link #skippingInvariantsWhileEqual}. Always true on a large machine. */
    private boolean skipsInvariantsWhileEqual;

    /** Accepts the numbers of the steps after which the whole states are compared. */
    private IntPredicate comparesAtStep = _ -> true;

    // ---- what has happened

    /** Whether {@link #restriction} has ruled out a step. */
    private boolean hasRuledOutStep;

    /** Whether the last step has skipped the comparison of the whole states. */
    private boolean skippedComparison;

    // ---- probes

    /**
     * The steps, with the probes between them. A <em>probe</em> is an operation that is run only to see that the kernel
     * rejects it; see {@link #probeRejection}. A faulty kernel may change its state in a probe, so the replay of a
     * failure needs the probes too.
     */
    private final List<Op> opsAndProbes;

    /** Runs the probes. Created on first use. */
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
     * Starts a run of a design on a new machine.
     *
     * @param bounds the size and features of the machine
     * @param compare what is compared after each step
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
            // Pass on an Unsupported, which means that pagetwin lacks a feature. Otherwise the design is to blame.
            Unsupported.rethrow(e);
            throw new NotApplicable("the design does not boot within these bounds, " + ThrowSites.describe(e));
        }
    }

    // ---- settings, each for the steps from now on

    /** Leaves out the steps that the user does not allow. */
    public LiveRun restrictedTo(Predicate<Op> allowed) {
        restriction = allowed;
        return this;
    }

    /** Cuts the run off once it has the given number of steps. */
    public LiveRun limitedTo(long steps) {
        maxSteps = steps;
        return this;
    }

    /** Calls the listener after each step that passes. */
    public LiveRun afterEachStep(Consumer<Op> listener) {
        afterEachStep = listener;
        return this;
    }

    /**
     * Lets steps race with another CPU.
     *
     * @param addRace maps a step and the state before it to the same step with a race, or to the step unchanged
     */
    public LiveRun withRaces(BiFunction<Op, Machine, Op> addRace) {
        raceAdder = addRace;
        return this;
    }

    /**
     * Inserts a step that has no effect, such as saving and reloading the state, before some of the caller's steps.
     *
     * @param isDue gets the number of steps so far, and says whether to insert the step now
     */
    public LiveRun insertingNoOpStep(Op step, IntPredicate isDue) {
        noOpStep = step;
        isNoOpStepDue = isDue;
        return this;
    }

    /**
     * Skips the state invariants while both sides are in exactly the same state. The invariants would then only test
     * the specification.
     */
    public LiveRun skippingInvariantsWhileEqual() {
        skipsInvariantsWhileEqual = true;
        return this;
    }

    /**
     * Compares the whole states in every {@code steps}-th step. Most other steps check only their result, their
     * hardware events (such as PTE writes and TLB flushes), the tags of pages and the use of tag storage.
     */
    public LiveRun compareEvery(int steps) {
        return comparingAt(number -> number % steps == 0);
    }

    /**
     * Prepares for the replay of {@code length} steps. A short replay compares the whole states after each step. That
     * would be too slow for a long replay, which compares them only at intervals and after the last step.
     */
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
     * Takes a step, unless the run is over or the user does not allow the operation. A step that the specification
     * rejects is taken too, and must be rejected by both sides.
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

    /** Runs one step with the checks that the settings ask for. Returns the same as {@link #take}. */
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

    /** Whether the specification accepts the step, which means that its guard gives no reason to reject it. */
    private boolean isEnabled(Op op) {
        return op.guard(machine()) == null;
    }

    /**
     * Takes the steps of a task such as "swap this page out", until it needs no more. Returns false if a step does not
     * succeed or the run ends first.
     */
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

    /**
     * If the specification rejects an operation, checks that the implementation does too, for the same reason. Such a
     * probe costs far less than a step, and is not counted as a step.
     */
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

    /**
     * Compares the whole states, and checks every state invariant. Checks nothing before the first step, after a
     * failure, or with {@link Compare#RESULTS}.
     */
    public void checkState() {
        if (!hasFailed() && !ops.isEmpty()) {
            twin.checkState();
            skippedComparison = false;
        }
    }

    /** {@link #checkState}, if the last step has not compared the whole states. */
    public void checkStateIfSkipped() {
        if (skippedComparison) {
            checkState();
        }
    }

    // ---- the run so far

    public Twin twin() {
        return twin;
    }

    /**
     * Whether the design calls a trylock. Only then is it worth testing steps during which another CPU holds that lock.
     */
    public boolean triesLocks() {
        Design design = twin.design();
        return design != null && design.triesLocks();
    }

    /** The specification's current state. */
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

    /** The steps so far, with their results and their failure. */
    public Run recorded() {
        return new Run(List.copyOf(ops), List.copyOf(results()), divergence());
    }

    /** The failure of the last step, or null. */
    public @Nullable Divergence divergence() {
        return twin.divergence();
    }

    /** Whether a step or a probe has failed. */
    public boolean hasFailed() {
        return divergence() != null || probeFailed;
    }

    public boolean isOver() {
        return hasFailed() || ops.size() >= maxSteps;
    }

    /** Whether the user allows a step. Also remembers a refusal, for {@link #wasRestricted()}. */
    public boolean allows(Op op) {
        boolean allowed = restriction.test(op);
        hasRuledOutStep |= !allowed;
        return allowed;
    }

    /** Whether the user's restriction has ruled out a step. */
    public boolean wasRestricted() {
        return hasRuledOutStep;
    }

    /**
     * Replays a failed run on a new kernel, with more checks, to find the first step that is wrong.
     *
     * @return the replay, which has a divergence
     * @throws Unsupported if a user's Java class does not fail again
     * @throws UnshrunkFailure if any other design does not fail again. The failure is then reported with all its steps
     */
    public Run replayFailure(Design design) {
        return new FailureReplay(twin, opsAndProbes, probeFailed).replayOn(design);
    }

    /**
     * Called by the {@link Watchdog}, on another thread, when this run's thread is stuck in an endless loop. The report
     * needs the design. A twin that was built from a booted kernel has no design, and then this method does nothing.
     *
     * @param loop the method in which the thread is stuck
     * @throws UnshrunkFailure to end the check with a report of the hang
     */
    private void reportHang(StackTraceElement loop) {
        Design design = twin.design();
        if (design != null) {
            throw UnshrunkFailure.endless(design, machine().bounds(), twin.comparison(), opsAndProbes, loop);
        }
    }
}
