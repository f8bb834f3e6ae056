package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.engine.Sink;
import dev.pagetwin.checker.model.twin.LivenessCheck;
import dev.pagetwin.checker.model.twin.steps.RemainingWork;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.invariant.Liveness;
import dev.pagetwin.spec.op.catalog.Finishing;
import dev.pagetwin.spec.op.catalog.Teardown;

/**
 * Proves cheaply, during the search, that most states can make progress: their calls can finish, and then all memory
 * can be freed. The direct test, {@link LivenessCheck}, is a small search of its own for each state.
 *
 * <p>The proof uses a measure, {@link RemainingWork#distanceToEndOfTeardown}, of the work and resources left in a
 * state. A state is fine if one of its transitions lowers the measure: a {@link Finishing} step or, on an idle machine,
 * a step of {@link Teardown}. The search visits that successor too (or an equivalent one), and examines it in the same
 * way. The measure cannot fall forever, so each such chain ends in a state without such a transition. Only those states
 * get the {@link LivenessCheck}.
 *
 * <p>The proof holds only if the search visits all states. A failed check is a violation in any case.
 */
final class ProgressProof {
    private final ActionTable actionTable;

    /** The measure of the state that is being expanded. */
    private long remaining;

    /** Whether that state has no work in progress. */
    private boolean idle;

    private boolean found;

    ProgressProof(ActionTable actionTable) {
        this.actionTable = actionTable;
    }

    /** Starts on the transitions of a state, and counts which property it tests. */
    void beginState(Machine state, Sink sink) {
        remaining = RemainingWork.distanceToEndOfTeardown(state);
        idle = RemainingWork.stepsUntilIdle(state) == 0;
        found = false;
        sink.count(
                CoverageCounters.indexOfProgressProperty(idle ? Liveness.TEARDOWN_FREES_ALL : Liveness.CALLS_FINISH));
    }

    /** Notes a transition whose successor the search will visit. */
    void noteTransition(Machine before, int action, Machine after) {
        if (found) {
            return;
        }
        boolean mayLowerMeasure = idle ? actionTable.tearsDown(action) : actionTable.finishes(action);
        if (mayLowerMeasure) {
            found = RemainingWork.distanceToEndOfTeardown(after) < remaining
                    && Finishing.counts(actionTable.op(action), before);
        }
    }

    /** Whether a transition since {@link #beginState} has lowered the measure. */
    boolean isProven() {
        return found;
    }
}
