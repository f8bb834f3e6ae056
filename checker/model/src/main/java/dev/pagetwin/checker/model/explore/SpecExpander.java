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

/** Computes the successors of a state of the specification alone, and checks its invariants and progress. */
final class SpecExpander extends MachineExpander {
    private final LivenessCheck<Machine> liveness;

    SpecExpander(ExplorationSettings settings, ActionTable actionTable, CheckedStateCache checkedStates) {
        super(settings, actionTable, checkedStates);
        this.liveness = LivenessCheck.ofSpecification(settings.preset().bounds());
    }

    @Override
    @Nullable
    Stall findStall() {
        return liveness.findStall(loaded.machine());
    }

    @Override
    public void emitInitialStates(Sink sink) {
        loaded.prepareForInitialState();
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
                takeWithLaterAllocationFailing(action, sink);
                progressProof.noteStep(loaded.machine(), action, after);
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

    /** An operation that only observes the state never counts as a change, so it cannot make a state unstuck. */
    private boolean changesNothing(int action, Machine after) {
        return after == loaded.machine() || actionTable.onlyObserves(action) || after.equals(loaded.machine());
    }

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

    /** Lets the second allocation fail first, then the third, and so on. Linux gives up at the first failure. */
    private void takeWithLaterAllocationFailing(int action, Sink sink) {
        SavesTags save = actionTable.tagSaveWithInjectedFailure(action);
        if (save != null) {
            // The loop ends when the operation no longer fails, because it makes fewer than n allocations.
            for (int nth = 2; ; nth++) {
                Op op = save.withTagalloc(Op.Alloc.failsFrom(nth));
                Result result = op.step(loaded.machine()).result();
                if (!result.equals(new Result.Failed(Errno.ENOMEM))) {
                    break;
                }
                loaded.beginVariant(op);
                take(action, sink);
            }
        }
        loaded.endVariant();
    }
}
