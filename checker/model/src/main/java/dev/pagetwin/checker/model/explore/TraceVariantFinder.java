package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.engine.ShortestTrace;
import dev.pagetwin.checker.model.explore.engine.Sink;
import dev.pagetwin.spec.op.Op;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Turns the engine's trace into operations that can be replayed. The trace lacks races and failing allocations, so each
 * state's successors are computed again, to find the variant that leads to the recorded state.
 */
final class TraceVariantFinder implements Sink {
    private final MachineExpander expander;
    private final ShortestTrace.Step wanted;

    private @Nullable Op found;

    private TraceVariantFinder(MachineExpander expander, ShortestTrace.Step wanted) {
        this.expander = expander;
        this.wanted = wanted;
    }

    /**
     * If no variant fits, the step gets the plain operation. A replay then reports that the failure does not repeat.
     */
    static List<Op> stepsOf(ShortestTrace trace, MachineExpander expander) {
        List<Op> ops = new ArrayList<>();
        long[] state = trace.initial();
        for (ShortestTrace.Step step : trace.steps()) {
            TraceVariantFinder finder = new TraceVariantFinder(expander, step);
            expander.load(state, 0, state.length);
            expander.expand(finder);
            ops.add(Objects.requireNonNullElse(finder.found, expander.loaded.currentOp(step.action())));
            state = step.state();
        }
        return ops;
    }

    @Override
    public void successor(int action, long hi, long lo, long[] words, int from, int length) {
        if (found != null || action != wanted.action()) {
            return;
        }
        long[] wantedState = wanted.state();
        if (Arrays.equals(words, from, from + length, wantedState, 0, wantedState.length)) {
            found = expander.loaded.currentOp(action);
        }
    }

    @Override
    public void violatingTransition(int action, String property) {
        // A trace records a failing step with an empty state, so treat it as a step to an empty state.
        successor(action, /* hi= */ 0, /* lo= */ 0, new long[0], /* from= */ 0, /* length= */ 0);
    }

    @Override
    public void successor(int action, long key) {}

    @Override
    public void selfLoop(int action) {}

    @Override
    public void stateStalls(String property) {}

    @Override
    public void count(int counter) {}
}
