package dev.pagetwin.checker.model.twin.steps;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Finishing;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A state that the {@code LivenessCheck} has reached, with the steps that led here and those already tried from here.
 */
public final class ReachedState<S extends Object> {
    private final S state;
    private final Machine machine;
    private final int workLeft;

    /** The state before this one; null for the state in which the check has started. */
    private final @Nullable ReachedState<S> parent;

    private final @Nullable Op stepFromParent;

    private int nextStepIndex;

    private ReachedState(S state, Machine machine, @Nullable ReachedState<S> parent, @Nullable Op stepFromParent) {
        this.state = state;
        this.machine = machine;
        this.workLeft = RemainingWork.stepsUntilIdle(machine);
        this.parent = parent;
        this.stepFromParent = stepFromParent;
    }

    public static <S extends Object> ReachedState<S> start(S state, Machine machine) {
        return new ReachedState<>(state, machine, /* parent= */ null, /* stepFromParent= */ null);
    }

    public ReachedState<S> followedBy(Op step, S stateAfter, Machine machineAfter) {
        return new ReachedState<>(stateAfter, machineAfter, this, step);
    }

    public S state() {
        return state;
    }

    public Machine machine() {
        return machine;
    }

    /** Roughly the number of steps until the machine is idle. */
    public int workLeft() {
        return workLeft;
    }

    /** Whether a call, folio lock, writeback or swapoff is in progress. */
    public boolean isBusy() {
        return workLeft > 0;
    }

    public boolean isWorthTrying(Op finishingStep) {
        // Some steps finish work only in certain states. For example, readahead counts only during a swapoff.
        return finishingStep.guard(machine) == null && Finishing.mayFinishIn(finishingStep, machine);
    }

    /** Each call must pass the same list. Null if no step is left. */
    public @Nullable Op advanceToNextUntriedStep(List<Op> finishingSteps) {
        while (nextStepIndex < finishingSteps.size()) {
            Op step = finishingSteps.get(nextStepIndex++);
            if (isWorthTrying(step)) {
                return step;
            }
        }
        return null;
    }

    public List<Op> stepsFromStart() {
        Deque<Op> steps = new ArrayDeque<>();
        for (ReachedState<S> reached = this; reached != null; reached = reached.parent) {
            if (reached.stepFromParent != null) {
                steps.addFirst(reached.stepFromParent);
            }
        }
        return List.copyOf(steps);
    }
}
