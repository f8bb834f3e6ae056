package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.engine.Sink;
import dev.pagetwin.checker.model.twin.Stall;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.invariant.TakenStep;
import dev.pagetwin.spec.op.Op;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Computes successors for a tie of the full specification to a core, whose steps must explain each operation. The full
 * specification's invariants are not checked, and no implementation runs.
 */
abstract class SpecTieExpander<S extends Record> extends MachineExpander {
    SpecTieExpander(TieModel model) {
        super(model.settings, model.actionTable, model.cache.forAnotherWorker());
    }

    abstract S coreOf(Machine state);

    /** Counts the core's steps in the sink, and must not change either state. */
    abstract boolean isExplained(int action, TakenStep step, S before, S after, Sink sink);

    @Override
    public final void emitInitialStates(Sink sink) {
        emitSpecification(
                ACTION_OF_INITIAL_STATE, Machine.boot(settings.preset().bounds()), sink);
    }

    @Override
    public @Nullable String violation() {
        return TieModel.coreInvariantViolation(coreOf(loaded.machine()));
    }

    @Override
    final @Nullable Stall findStall() {
        return null;
    }

    @Override
    public final void expand(Sink sink) {
        S before = coreOf(loaded.machine());
        for (int action = 0; action < actionTable.size(); action++) {
            TakenStep step;
            try {
                step = take(actionTable.op(action));
            } catch (RuntimeException e) {
                sink.violatingTransition(action, "throws " + e);
                continue;
            }
            if (step == null) {
                continue;
            }
            S after = step.after() == loaded.machine() ? before : coreOf(step.after());
            if (isExplained(action, step, before, after, sink)) {
                emitSpecification(action, step.after(), sink);
            } else {
                sink.violatingTransition(action, TieModel.CORE_MISMATCH_MESSAGE);
            }
        }
    }

    private @Nullable TakenStep take(Op op) {
        Machine state = loaded.machine();
        return op.guard(state) == null ? new TakenStep(state, op, op.step(state)) : null;
    }
}
