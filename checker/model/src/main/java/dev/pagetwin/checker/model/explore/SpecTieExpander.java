package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.engine.Sink;
import dev.pagetwin.checker.model.twin.Stall;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.invariant.TakenStep;
import dev.pagetwin.spec.op.Op;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Computes the successors of a state in an exhaustive search that checks the full specification against a
 * <em>core</em>, a small specification of one subject. See {@link TieModel} for that search.
 *
 * <p>The search engine first loads a state. {@link #expand} then takes each operation in it, and maps the states before
 * and after to states of the core. The subclass decides whether the core <em>explains</em> the operation: steps of the
 * core must lead from the one state to the other. The invariants of the full specification are not checked, and no
 * implementation runs.
 *
 * @param <S> the record that holds a state of the core
 */
abstract class SpecTieExpander<S extends Record> extends MachineExpander {
    SpecTieExpander(TieModel model) {
        super(model.settings, model.actionTable, model.cache.forAnotherWorker());
    }

    /** Maps a state of the full specification to a state of the core. */
    abstract S coreOf(Machine state);

    /**
     * Whether steps of the core lead from {@code before} to {@code after}. Counts those steps in the sink, and must not
     * change either state.
     *
     * @param action the number of the operation that the full specification has taken in {@code step}
     */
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

    /** Always null: this search does not look for deadlocks or leaks. */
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

    /** Takes an operation in the loaded state; returns null if the specification rejects it. */
    private @Nullable TakenStep take(Op op) {
        Machine state = loaded.machine();
        return op.guard(state) == null ? new TakenStep(state, op, op.step(state)) : null;
    }
}
