package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.engine.Sink;
import dev.pagetwin.checker.model.twin.LivenessCheck;
import dev.pagetwin.checker.model.twin.steps.RemainingWork;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.invariant.Liveness;
import dev.pagetwin.spec.op.catalog.Finishing;
import dev.pagetwin.spec.op.catalog.Teardown;

/**
 * Proves cheaply, during an exhaustive search, that most states can make progress: their calls can finish, and then all
 * memory can be freed. The direct test, {@link LivenessCheck}, is expensive, because it is a small search of its own.
 *
 * <p>The proof uses a <em>measure</em> of the work and resources left in a state:
 * {@link RemainingWork#distanceToEndOfTeardown}. Suppose that a step from state A to state B lowers the measure. Then A
 * can make progress if B can, so A needs no direct test. The search visits B too (or an equivalent state), and examines
 * it in the same way. The measure cannot fall forever, so this chain ends in a state from which no step lowers it. Only
 * such states need the direct test.
 *
 * <p>Only some steps count. While work is in progress, these are the steps that finish it ({@link Finishing}). On an
 * idle machine, they are the steps that free memory ({@link Teardown}).
 *
 * <p>The proof holds only if the search visits all states. But if a direct test fails, that is a real failure even in
 * an incomplete search.
 */
final class ProgressProof {
    private final ActionTable actionTable;

    /** The measure of the current state, which was passed to {@link #beginState}. */
    private long measure;

    /** Whether the current state has no work in progress. */
    private boolean idle;

    private boolean hasStepThatLowersMeasure;

    ProgressProof(ActionTable actionTable) {
        this.actionTable = actionTable;
    }

    /** Starts the proof for a state. Also counts, for coverage, which half of progress this state tests. */
    void beginState(Machine state, Sink sink) {
        measure = RemainingWork.distanceToEndOfTeardown(state);
        idle = RemainingWork.stepsUntilIdle(state) == 0;
        hasStepThatLowersMeasure = false;
        sink.count(
                CoverageCounters.indexOfProgressProperty(idle ? Liveness.TEARDOWN_FREES_ALL : Liveness.CALLS_FINISH));
    }

    /**
     * Notes a step from the current state. The search must go on to visit the state {@code after}.
     *
     * @param action the number of the step's operation in the {@link ActionTable}
     */
    void noteStep(Machine before, int action, Machine after) {
        if (hasStepThatLowersMeasure) {
            return;
        }
        boolean mayLowerMeasure =
                idle ? actionTable.isUsedToFreeAllMemory(action) : actionTable.finishesPendingWork(action);
        if (mayLowerMeasure) {
            // Some steps count only in some states. For example, a call may give up only if no taggable frame is free.
            hasStepThatLowersMeasure = RemainingWork.distanceToEndOfTeardown(after) < measure
                    && Finishing.mayFinishIn(actionTable.op(action), before);
        }
    }

    /** Whether a step from the current state has lowered the measure, so that the state needs no direct test. */
    boolean isProven() {
        return hasStepThatLowersMeasure;
    }
}
