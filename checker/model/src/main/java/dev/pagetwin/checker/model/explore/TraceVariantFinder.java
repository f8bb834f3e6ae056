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
 * Turns a trace of the search engine into operations that can be replayed. The engine records only the action of each
 * step, but one action has variants: with a race, or with a failing allocation. To find the variant, this sink has the
 * state before the step expanded again, and watches for the transition that leads to the recorded state.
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
     * The operations of a trace. If a step's state is not reached again, the action's plain operation stands in for it,
     * and the later replay reports that the failure does not repeat.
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
        // A trace records a violating transition with an empty state.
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
