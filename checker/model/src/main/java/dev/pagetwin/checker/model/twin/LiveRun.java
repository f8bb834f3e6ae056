package dev.pagetwin.checker.model.twin;

import dev.pagetwin.checker.model.twin.steps.Goal;
import dev.pagetwin.checker.model.guard.Thrown;
import dev.pagetwin.checker.model.guard.Watchdog;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A run in progress: takes steps on a twin. Every front end only chooses the steps, and then calls {@code Cleanup}.
 * A run is over at the first divergence or at its limit, and then ignores further steps.
 *
 * <p>This class also decides what is checked when. By default each step gets every check. A large machine and a run
 * {@link #withShortcuts} leave out the invariants of the specification's own states, and {@link #compareEvery} defers
 * the comparison of whole states. {@link #checkState} makes up for both.
 */
public final class LiveRun {
    private final Twin twin;
    private final List<Op> ops;
    private final List<Op> opsAndProbes;
    private @Nullable QuickChecks probeChecks;
    private boolean probeFailed;

    private Predicate<Op> restriction = op -> true;
    private boolean wasRestricted;
    private long maxSteps = Long.MAX_VALUE;
    private Consumer<Op> afterEachStep = op -> {};
    private BiFunction<Op, Machine, Op> races = (op, before) -> op;

    private Supplier<@Nullable Op> inserted = () -> null;

    private boolean takesShortcuts;
    private IntPredicate comparesAtStep = number -> true;
    private boolean comparisonIsDue;

    /** Goes on from the steps that the twin has taken. */
    public LiveRun(Twin twin) {
        this.twin = twin;
        this.ops = twin.ops();
        this.opsAndProbes = new ArrayList<>(ops);
        this.takesShortcuts = ModelSize.isLarge(twin.machine().bounds());
    }

    /**
     * Boots a design on the machine that a file or a test asks for.
     *
     * @throws NotApplicable if the machine does not use the design, or the design throws while it boots there
     * @throws UnshrunkFailure if the reference implementation crashes
     */
    public static LiveRun boot(Bounds bounds, Design design, Compare compare) throws NotApplicable {
        String skipReason = design.skipReason(bounds);
        if (skipReason != null) {
            throw new NotApplicable(skipReason);
        }
        try {
            return new LiveRun(new Twin(bounds, design, compare, Observer.NONE));
        } catch (UnshrunkFailure crash) {
            throw crash;
        } catch (RuntimeException | LinkageError e) {
            Unsupported.rethrow(e);
            throw new NotApplicable("the design does not boot within these bounds, " + Thrown.describe(e));
        }
    }

    // ---- settings, each for the steps from now on

    /** Leaves out the steps that the user does not allow. */
    public LiveRun restrictedTo(Predicate<Op> allowed) {
        restriction = allowed;
        return this;
    }

    /** Cuts the run off once it has so many steps. */
    public LiveRun limitedTo(long steps) {
        maxSteps = steps;
        return this;
    }

    /** Calls the listener after each step that passes. */
    public LiveRun afterEachStep(Consumer<Op> listener) {
        afterEachStep = listener;
        return this;
    }

    /** @param addRace gives a step its race, if it is to have one in the state before it */
    public LiveRun withRaces(BiFunction<Op, Machine, Op> addRace) {
        races = addRace;
        return this;
    }

    /** Takes a step without effect before each chosen one, whenever the number of steps so far matches. */
    public LiveRun inserting(Op idleStep, IntPredicate afterSteps) {
        inserted = () -> afterSteps.test(ops.size()) ? idleStep : null;
        return this;
    }

    /** Judges the invariants only once the design has made a choice of its own. */
    public LiveRun withShortcuts() {
        takesShortcuts = true;
        return this;
    }

    /**
     * Compares the whole states only in one of so many steps. The others check their result, their hardware events and
     * the tags that they map.
     */
    public LiveRun compareEvery(int steps) {
        return comparingAt(number -> number % steps == 0);
    }

    /**
     * Prepares for {@code length} given steps. If they are as many as a stress run has, the whole states are compared
     * only as often, and at the last.
     */
    public LiveRun replaying(int length) {
        Bounds bounds = machine().bounds();
        return comparingAt(number -> ModelSize.comparesInReplay(bounds, number, length));
    }

    LiveRun comparingAt(IntPredicate stepNumbers) {
        comparesAtStep = stepNumbers;
        return this;
    }

    // ---- steps

    /**
     * Takes a step if it is allowed, enabled or not. Returns whether it had its effect, and the run goes on.
     *
     * @throws Unsupported if the design or the progress check meets a limit of pagetwin
     */
    public boolean take(Op chosen) {
        if (isOver() || !allows(chosen)) {
            return false;
        }
        Op idleStep = inserted.get();
        return (idleStep == null || step(idleStep)) && step(races.apply(chosen, machine()));
    }

    private boolean step(Op op) {
        Watchdog.follow(this::giveUp);
        opsAndProbes.add(op);
        comparisonIsDue = !comparesAtStep.test(ops.size() + 1);
        if (comparisonIsDue) {
            twin.stepBriefly(op);
        } else if (takesShortcuts) {
            twin.stepQuickly(op);
        } else {
            twin.step(op);
        }
        Result result = twin.result();
        if (divergence() == null) {
            afterEachStep.accept(op);
        }
        return !isOver() && !(result instanceof Result.Failed || result instanceof Result.Rejected);
    }

    /** Like {@link #take}, but leaves out a step that the specification would reject. */
    public boolean takeIfEnabled(Op op) {
        return !isOver() && op.guard(machine()) == null && take(op);
    }

    /** Takes a goal's steps until there is none, or one fails. Returns false in the latter case. */
    public boolean reach(Goal goal) {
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
     * If the specification rejects a step, checks that the implementation does too. That costs far less than a step,
     * and does not count as one.
     */
    public void probe(Op op) {
        Rejection reason = op.guard(machine());
        if (reason != null && !isOver() && allows(op)) {
            QuickChecks checks = probeChecks == null ? new QuickChecks(twin.implementation()) : probeChecks;
            probeChecks = checks;
            Watchdog.follow(this::giveUp);
            opsAndProbes.add(op);
            probeFailed = !checks.isRejected(op, reason);
        }
    }

    /** Compares the whole states, and judges every invariant. */
    public void checkState() {
        if (!hasFailed() && !ops.isEmpty()) {
            twin.checkState();
            comparisonIsDue = false;
        }
    }

    /** {@link #checkState}, if the last step has not compared the whole states. */
    public void catchUp() {
        if (comparisonIsDue) {
            checkState();
        }
    }

    // ---- the run so far

    public Twin twin() {
        return twin;
    }

    /** Whether a {@code LockRace} can matter to the design. */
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

    /** Whether the user allows a step. */
    public boolean allows(Op op) {
        boolean allowed = restriction.test(op);
        wasRestricted |= !allowed;
        return allowed;
    }

    /** Whether the user's restriction has ruled out a step. */
    public boolean wasRestricted() {
        return wasRestricted;
    }

    /**
     * Replays a run that has failed, to find the first step at fault. The result has a divergence.
     *
     * @throws Unsupported if a user's design does not fail again
     * @throws UnshrunkFailure if one of our own does not
     */
    public Run replayFailure(Design design) {
        for (List<Op> steps : List.of(ops, opsAndProbes)) {
            Run replay = Run.of(machine().bounds(), design, twin.comparison(), steps);
            if (replay.divergence() != null) {
                return replay;
            }
        }
        RuntimeException notRepeated = design.notRepeated();
        if (!(notRepeated instanceof NotRepeated)) {
            throw notRepeated;
        }
        List<Op> steps = probeFailed ? opsAndProbes : ops;
        Divergence seen = Objects.requireNonNullElse(
                divergence(),
                Divergence.of(steps.size(), List.of(new Difference("result", "rejected", "another")), List.of()));
        throw UnshrunkFailure.notRepeated(design, machine().bounds(), twin.comparison(), steps, seen);
    }

    /**
     * Ends the check for the {@link Watchdog}, while this run's thread is stuck in a method.
     *
     * @throws UnshrunkFailure unless the run only repeats a known failure for a report, and so does not know its design
     */
    private void giveUp(StackTraceElement loop) {
        Design design = twin.design();
        if (design != null) {
            throw UnshrunkFailure.endless(design, machine().bounds(), twin.comparison(), opsAndProbes, loop);
        }
    }
}
