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
 * Finds the race or the failing allocation of a transition. The engine records only its action, which all variants of a
 * step share.
 */
final class StepFinder implements Sink {
    private final MachineExpander expander;
    private final ShortestTrace.Step wanted;
    private @Nullable Op found;

    private StepFinder(MachineExpander expander, ShortestTrace.Step wanted) {
        this.expander = expander;
        this.wanted = wanted;
    }

    /** The steps of a trace. One that does not repeat is given as its action, and the replay then says so. */
    static List<Op> stepsOf(ShortestTrace trace, MachineExpander expander) {
        List<Op> ops = new ArrayList<>();
        long[] state = trace.initial();
        for (ShortestTrace.Step step : trace.steps()) {
            StepFinder finder = new StepFinder(expander, step);
            expander.load(state, 0, state.length);
            expander.expand(finder);
            ops.add(Objects.requireNonNullElse(finder.found, expander.currentStep(step.action())));
            state = step.state();
        }
        return ops;
    }

    @Override
    public void next(int action, long hi, long lo, long[] words, int from, int length) {
        if (found == null
                && action == wanted.action()
                && Arrays.equals(words, from, from + length, wanted.state(), 0, wanted.state().length)) {
            found = expander.currentStep(action);
        }
    }

    @Override
    public void broken(int action, String property) {
        next(action, 0, 0, new long[0], 0, 0);
    }

    @Override
    public void next(int action, long key) {}

    @Override
    public void stays(int action) {}

    @Override
    public void stalls(String property) {}

    @Override
    public void count(int counter) {}
}
