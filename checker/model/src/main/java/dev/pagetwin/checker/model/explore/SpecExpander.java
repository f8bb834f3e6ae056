package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.engine.Sink;
import dev.pagetwin.checker.model.twin.LivenessCheck;
import dev.pagetwin.checker.model.twin.Stall;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.invariant.TakenStep;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.SavesTags;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Expands states of the specification alone, without an implementation. In each state it takes every operation that the
 * specification allows, checks the invariants of that step, and emits the successor. It also counts the rejected
 * operations, and checks progress where {@link ProgressProof} does not prove it.
 */
final class SpecExpander extends MachineExpander {
    private final LivenessCheck<Machine> liveness;

    SpecExpander(ExplorationSettings settings, ActionTable actionTable, CheckedStateCache checkedStates) {
        super(settings, actionTable, checkedStates);
        this.liveness = LivenessCheck.ofSpecification(settings.preset().bounds());
    }

    @Override
    @Nullable
    Stall stall() {
        return liveness.findStall(loaded.machine());
    }

    @Override
    public void emitInitialStates(Sink sink) {
        loaded.moveBeforeInitialState();
        emitSpecification(
                ACTION_OF_INITIAL_STATE, Machine.boot(settings.preset().bounds()), sink);
    }

    @Override
    public void expand(Sink sink) {
        coverage.countState(loaded.machine(), sink);
        if (loaded.depth() == settings.depth()) {
            sink.count(CoverageCounters.STATES_AT_DEPTH_LIMIT);
            return;
        }
        progressProof.beginState(loaded.machine(), sink);
        boolean isStuck = true;
        for (int action = 0; action < actionTable.size(); action++) {
            Rejection rejection = actionTable.op(action).guard(loaded.machine());
            if (rejection == null) {
                Machine after = take(action, sink);
                takeWithLaterFailures(action, sink);
                progressProof.noteTransition(loaded.machine(), action, after);
                isStuck = isStuck && changesNothing(action, after);
            } else {
                sink.count(CoverageCounters.indexOfRejection(actionTable.kind(action), rejection));
            }
        }
        if (!progressProof.isProven()) {
            checkProgress(sink);
        }
        if (isStuck) {
            sink.count(CoverageCounters.STUCK_STATES);
        }
    }

    private boolean changesNothing(int action, Machine after) {
        return after == loaded.machine() || actionTable.onlyObserves(action) || after.equals(loaded.machine());
    }

    /** Takes the action's operation or its current variant, and returns the state after it. */
    private Machine take(int action, Sink sink) {
        Op op = loaded.currentOp(action);
        TakenStep step = new TakenStep(loaded.machine(), op, op.step(loaded.machine()));
        List<String> broken = coverage.invariantsBrokenBy(step, sink);
        if (broken.isEmpty()) {
            emitSpecification(action, step.after(), sink);
        } else {
            sink.violatingTransition(action, "breaks " + String.join(", ", broken));
        }
        return step.after();
    }

    /**
     * If the action saves tags with an injected failure, takes it again with the second, third and each later
     * allocation as the first to fail. Linux gives up at the first failure, so the allocations after it do not matter.
     */
    private void takeWithLaterFailures(int action, Sink sink) {
        SavesTags save = actionTable.tagSaveWithInjectedFailure(action);
        for (int nth = 2; save != null; nth++) {
            Op op = save.withTagalloc(Op.Alloc.failsFrom(nth));
            if (!op.step(loaded.machine()).result().equals(new Result.Failed(Errno.ENOMEM))) {
                break;
            }
            loaded.beginVariant(op);
            take(action, sink);
        }
        loaded.endVariant();
    }
}
