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
 * operations, and checks progress where {@link Descent} does not prove it.
 */
final class SpecExpander extends MachineExpander {
    private final LivenessCheck<Machine> liveness;

    SpecExpander(Question question, ActionTable actionTable, CheckedStateCache checkedStates) {
        super(question, actionTable, checkedStates);
        this.liveness = LivenessCheck.ofSpecification(question.preset().bounds());
    }

    @Override
    @Nullable
    Stall stall() {
        return liveness.check(machine);
    }

    @Override
    public void initial(Sink sink) {
        // The initial state is emitted like a successor, at depth + 1.
        depth = -1;
        emitSpecification(0, Machine.boot(question.preset().bounds()), sink);
    }

    @Override
    public void expand(Sink sink) {
        coverage.count(machine, sink);
        if (depth == question.depth()) {
            sink.count(CoverageCounters.CUT);
            return;
        }
        descent.begin(machine, sink);
        boolean stuck = true;
        for (int action = 0; action < actionTable.size(); action++) {
            Rejection rejection = actionTable.op(action).guard(machine);
            if (rejection == null) {
                Machine after = take(action, sink);
                takeWithLaterFailures(action, sink);
                descent.see(machine, action, after);
                stuck = stuck && (after == machine || actionTable.onlyObserves(action) || after.equals(machine));
            } else {
                sink.count(CoverageCounters.rejection(actionTable.kind(action), rejection));
            }
        }
        if (!descent.isFound()) {
            checkProgress(sink);
        }
        if (stuck) {
            sink.count(CoverageCounters.STUCK);
        }
    }

    /** Takes the {@link #currentStep}, and returns the state after it. */
    private Machine take(int action, Sink sink) {
        Op op = currentStep(action);
        TakenStep step = new TakenStep(machine, op, op.step(machine));
        List<String> broken = coverage.judgeStep(step, sink);
        if (broken.isEmpty()) {
            emitSpecification(action, step.after(), sink);
        } else {
            sink.broken(action, "breaks " + String.join(", ", broken));
        }
        return step.after();
    }

    /**
     * If the action saves tags with an injected failure, takes it again with the second, third and each later
     * allocation as the first to fail. Linux gives up at the first failure, so the allocations after it do not matter.
     */
    private void takeWithLaterFailures(int action, Sink sink) {
        SavesTags save = failingSave(action);
        for (int nth = 2; save != null; nth++) {
            Op op = save.withTagalloc(Op.Alloc.failsFrom(nth));
            if (!op.step(machine).result().equals(new Result.Failed(Errno.ENOMEM))) {
                break;
            }
            variant = op;
            take(action, sink);
        }
        variant = null;
    }
}
