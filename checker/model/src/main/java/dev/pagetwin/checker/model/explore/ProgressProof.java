package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.engine.Sink;
import dev.pagetwin.checker.model.twin.LivenessCheck;
import dev.pagetwin.checker.model.twin.steps.RemainingWork;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.invariant.Liveness;
import dev.pagetwin.spec.op.catalog.Finishing;
import dev.pagetwin.spec.op.catalog.Teardown;

/**
 * Proves cheaply that most states can finish their calls and free all memory, which spares them a
 * {@link LivenessCheck}. If a step of {@link Finishing} or {@link Teardown} lowers
 * {@link RemainingWork#distanceToEndOfTeardown}, the state can make progress if its successor can, and the search
 * visits that too. The measure cannot fall forever, so only states without such a step need the direct test. The proof
 * holds only if the search visits all states, but a failed direct test is always a real failure.
 */
final class ProgressProof {
    private final ActionTable actionTable;

    private long measure;

    private boolean idle;

    private boolean hasStepThatLowersMeasure;

    ProgressProof(ActionTable actionTable) {
        this.actionTable = actionTable;
    }

    void beginState(Machine state, Sink sink) {
        measure = RemainingWork.distanceToEndOfTeardown(state);
        idle = RemainingWork.stepsUntilIdle(state) == 0;
        hasStepThatLowersMeasure = false;
        sink.count(
                CoverageCounters.indexOfProgressProperty(idle ? Liveness.TEARDOWN_FREES_ALL : Liveness.CALLS_FINISH));
    }

    /** The search must go on to visit the state {@code after}. */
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

    boolean isProven() {
        return hasStepThatLowersMeasure;
    }
}
