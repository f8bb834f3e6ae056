package dev.pagetwin.checker.model.twin;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Fork;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Raced;
import dev.pagetwin.spec.state.MmId;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntPredicate;
import org.apiguardian.api.API;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Runs the specification and an implementation in lockstep. After each step it checks results, states, invariants and
 * hardware event monitors, then internal consistency. Before each step it checks that nothing changed since the last.
 * The first divergence ends the run.
 */
@API(status = API.Status.MAINTAINED, since = "1.0")
public final class Twin {
    private final Compare compare;
    private final Observer observer;
    private final StepChecker other;
    private Machine machine;
    private Result result = Result.OK;
    private long steps;
    private boolean diverged;

    /** Whether the specification has adopted a choice of the design, and so may be in a state that it cannot reach alone. */
    private boolean hasAdopted;

    /** Boots the specification and the implementation. */
    @API(status = API.Status.INTERNAL)
    public Twin(Bounds bounds, Design design, Compare compare, Observer observer) {
        this(bounds, design.boot(bounds), compare, observer);
    }

    /** Uses a kernel that has just booted. */
    @API(status = API.Status.INTERNAL)
    public Twin(Bounds bounds, Kernel kernel, Compare compare, Observer observer) {
        this.compare = compare;
        this.observer = observer;
        this.machine = Machine.boot(bounds);
        this.other = new StepChecker(kernel, bounds);
    }

    /** Runs the operations until the first divergence, with the checks of {@link #replayStep}. */
    @API(status = API.Status.INTERNAL)
    public static Run run(Bounds bounds, Design design, Compare compare, List<Op> ops) {
        Run run = run(bounds, design, compare, ops, step -> ModelSize.comparesInReplay(bounds, step, ops.size()));
        int end = run.ops().size();
        if (run.divergence() == null || ModelSize.comparesInReplay(bounds, end - 1, ops.size())) {
            return run;
        }
        // The states may have differed ever since the last comparison.
        return run(bounds, design, compare, run.ops(), end - ModelSize.stepsPerComparison(bounds));
    }

    /** Compares the whole states after each step but the first ones, which are {@linkplain #stepBriefly brief}. */
    @API(status = API.Status.INTERNAL)
    public static Run run(Bounds bounds, Design design, Compare compare, List<Op> ops, int briefSteps) {
        return run(bounds, design, compare, ops, step -> step > briefSteps);
    }

    private static Run run(Bounds bounds, Design design, Compare compare, List<Op> ops, IntPredicate comparesAtStep) {
        Twin twin = new Twin(bounds, design, compare, Observer.NONE);
        List<Result> results = new ArrayList<>();
        for (Op op : ops) {
            Divergence divergence = twin.replayStep(op, comparesAtStep.test(results.size() + 1));
            results.add(twin.result);
            if (divergence != null) {
                return new Run(List.copyOf(ops.subList(0, results.size())), List.copyOf(results), divergence);
            }
        }
        return new Run(List.copyOf(ops), List.copyOf(results), null);
    }

    /** The specification's current state. */
    public Machine machine() {
        return machine;
    }

    /** The implementation under test. */
    @API(status = API.Status.INTERNAL)
    public StepChecker checker() {
        return other;
    }

    /** How the two sides are compared. */
    @API(status = API.Status.INTERNAL)
    public Compare comparison() {
        return compare;
    }

    /** The specification's result of the last step. */
    public Result result() {
        return result;
    }

    /** The implementation's current state, in the specification's types. */
    public Machine implMachine() {
        return other.implMachine(machine);
    }

    /** Reports property coverage to the observer. Call once, at the end of a run. */
    @API(status = API.Status.INTERNAL)
    public void report() {
        other.oracle().report(observer);
    }

    /**
     * Runs one step on specification and implementation. Returns the divergence, which ends the run, or null.
     *
     * @throws IllegalStateException if an earlier step diverged
     * @throws Unsupported if the progress check reaches its limit of states
     */
    public @Nullable Divergence step(Op op) {
        return step(op, Scrutiny.INVARIANTS);
    }

    /**
     * Like {@link #step}, at less cost: the invariants are judged only after the design has made a choice of its own.
     * Until then they would judge the specification.
     *
     * @throws Unsupported if the progress check reaches its limit of states
     */
    @API(status = API.Status.INTERNAL)
    public @Nullable Divergence stepAndCompare(Op op) {
        return step(op, hasAdopted ? Scrutiny.INVARIANTS : Scrutiny.STATE);
    }

    /**
     * Like {@link #step}, for many pages in swap: compares the result, the page frames and the hardware events. Any
     * other difference shows in a later step, or in {@link #compareNow}. See {@link ModelSize#hasBriefSteps}.
     *
     * @throws Unsupported if the progress check reaches its limit of states
     */
    @API(status = API.Status.INTERNAL)
    public @Nullable Divergence stepBriefly(Op op) {
        return ModelSize.hasBriefSteps(machine.bounds()) ? step(op, Scrutiny.FRAMES) : stepAndCompare(op);
    }

    /**
     * A step of a replay that has {@code length} steps. It is a {@link #step}, but a large machine does not judge the specification's own
     * states, and a long run compares the whole states only as often as a wave, and at its end.
     */
    @API(status = API.Status.INTERNAL)
    public @Nullable Divergence replayStep(Op op, int length) {
        return replayStep(op, ModelSize.comparesInReplay(machine.bounds(), steps + 1, length));
    }

    private @Nullable Divergence replayStep(Op op, boolean comparesStates) {
        if (!comparesStates) {
            return stepBriefly(op);
        }
        return ModelSize.isLarge(machine.bounds()) ? stepAndCompare(op) : step(op);
    }

    /** Makes the checks that earlier steps have left out. A divergence gets the number of the last step. */
    @API(status = API.Status.INTERNAL)
    public @Nullable Divergence compareNow() {
        // Both sides reject this step in every state.
        Op nothing = new Fork(MmId.of(0), MmId.of(0));
        if (compare == Compare.STATE || compare == Compare.RESULTS) {
            return conclude(other.step(nothing, machine, nothing.apply(machine), steps, compare));
        }
        StepChecker.Refined refined = other.refine(nothing, machine, steps);
        adopt(refined);
        return conclude(refined.divergence());
    }

    private @Nullable Divergence step(Op op, Scrutiny scrutiny) {
        if (diverged) {
            throw new IllegalStateException("the run is over");
        }
        steps++;
        // A race that cannot happen in this state has no effect, as in a file that was written for another design.
        boolean races = op instanceof Raced raced && raced.race().isPossible(machine) && op.guard(machine) == null;
        Op effective = races ? op : Raced.without(op);
        Divergence divergence = switch (compare) {
            case STATE -> races ? refine(op, scrutiny) : compareStrictly(effective, scrutiny);
            case RESULTS -> compareStrictly(Raced.without(op), scrutiny);
            case REFINEMENT -> refine(effective, scrutiny);
            case PROGRESS -> refineAndCheckProgress(effective);
        };
        return divergence == null && scrutiny == Scrutiny.FRAMES ? null : conclude(divergence);
    }

    private @Nullable Divergence conclude(@Nullable Divergence divergence) {
        diverged = divergence != null;
        other.oracle().reportReviews(observer);
        if (!diverged) {
            other.ownProperties().reached(machine).forEach(observer::sometimes);
        }
        return divergence;
    }

    private @Nullable Divergence refineAndCheckProgress(Op op) {
        Divergence divergence = refine(op, Scrutiny.INVARIANTS);
        Stall stall = divergence == null ? other.stall() : null;
        if (stall != null && !stall.proven()) {
            throw new Unsupported(List.of(
                    "the progress check of step " + steps + " gave up after " + LivenessCheck.MAX_STATES + " states"));
        }
        return stall == null ? divergence : stall.at((int) steps);
    }

    private @Nullable Divergence refine(Op op, Scrutiny scrutiny) {
        StepChecker.Refined refined = op instanceof Raced raced
                ? other.race(raced, machine, steps, compare, scrutiny)
                : other.refine(op, machine, steps, scrutiny);
        result = refined.outcome().result();
        observer.stepped(machine, op, result);
        adopt(refined);
        if (refined.differs() && refined.divergence() == null) {
            observer.differed(op);
        }
        return refined.divergence();
    }

    private void adopt(StepChecker.Refined refined) {
        machine = refined.outcome().machine();
        hasAdopted |= refined.differs();
    }

    private @Nullable Divergence compareStrictly(Op op, Scrutiny scrutiny) {
        Machine before = machine;
        Outcome outcome = op.apply(before);
        machine = outcome.machine();
        result = outcome.result();
        observer.stepped(before, op, result);
        Divergence divergence = other.step(op, before, outcome, steps, compare, scrutiny);
        if (divergence == null && compare == Compare.STATE) {
            machine = other.adopted(machine);
        }
        return divergence;
    }
}
