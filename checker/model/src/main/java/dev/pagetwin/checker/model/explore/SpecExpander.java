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

/** Expands states of the specification alone. */
final class SpecExpander extends MachineExpander {
    private final LivenessCheck<Machine> liveness;

    SpecExpander(Question question, ActionTable moves, CheckedStateCache judged) {
        super(question, moves, judged);
        this.liveness = LivenessCheck.ofSpecification(question.preset().bounds());
    }

    @Override
    @Nullable
    Stall stall() {
        return liveness.check(machine);
    }

    @Override
    public void initial(Sink sink) {
        depth = -1;
        emitSpecification(0, Machine.boot(question.preset().bounds()), sink);
    }

    @Override
    public void expand(Sink sink) {
        coverageCounts.count(machine, sink);
        if (depth == question.depth()) {
            sink.count(CoverageCounters.CUT);
            return;
        }
        descent.begin(machine, sink);
        boolean stuck = true;
        for (int i = 0; i < moves.size(); i++) {
            Rejection rejection = moves.op(i).guard(machine);
            if (rejection == null) {
                Machine after = take(i, sink);
                takeWithLaterFailures(i, sink);
                descent.see(machine, i, after);
                stuck = stuck && (after == machine || moves.onlyObserves(i) || after.equals(machine));
            } else {
                sink.count(CoverageCounters.rejection(moves.kind(i), rejection));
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
        List<String> broken = coverageCounts.judgeStep(step, sink);
        if (broken.isEmpty()) {
            emitSpecification(action, step.after(), sink);
        } else {
            sink.broken(action, "breaks " + String.join(", ", broken));
        }
        return step.after();
    }

    /** Linux gives up at the first failure, so it does not matter whether that lasts. */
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
