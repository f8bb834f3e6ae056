package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.engine.Sink;
import dev.pagetwin.checker.model.twin.LivenessCheck;
import dev.pagetwin.checker.model.twin.steps.Remaining;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.invariant.Liveness;
import dev.pagetwin.spec.op.catalog.Finishing;
import dev.pagetwin.spec.op.catalog.Teardown;

/**
 * Proves progress on the explored graph without storing an edge. A state needs one transition that lowers {@link
 * Remaining#total}: a {@link Finishing} step or, if the machine is idle, a step of {@link Teardown}. The search visits
 * that successor too, or one that differs only in its ids and so has the same measure. The measure cannot fall forever,
 * so each chain ends in a state without such a transition. Only those states get the {@link LivenessCheck}.
 *
 * <p>The proof needs all states, but a failed check is a violation however the search ends.
 */
final class Descent {
    private final ActionTable moves;
    private long remaining;
    private boolean idle;
    private boolean found;

    Descent(ActionTable moves) {
        this.moves = moves;
    }

    /** Starts on the transitions of a state, and counts which property it tests. */
    void begin(Machine state, Sink sink) {
        remaining = Remaining.total(state);
        idle = Remaining.work(state) == 0;
        found = false;
        sink.count(CoverageCounters.liveness(idle ? Liveness.TEARDOWN_FREES_ALL : Liveness.CALLS_FINISH));
    }

    /** Notes a transition whose successor the search will visit. */
    void see(Machine before, int action, Machine after) {
        if (!found && (idle ? moves.tearsDown(action) : moves.finishes(action))) {
            found = Remaining.total(after) < remaining && Finishing.counts(moves.op(action), before);
        }
    }

    /** Whether a transition since {@link #begin} has lowered the measure. */
    boolean isFound() {
        return found;
    }
}
