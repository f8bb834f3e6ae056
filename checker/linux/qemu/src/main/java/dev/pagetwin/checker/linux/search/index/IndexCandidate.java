package dev.pagetwin.checker.linux.search.index;

import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.litmus.syscall.Arg;
import java.util.BitSet;

/**
 * A {@link Transition} that {@code FunctionTests} may keep for the index.
 *
 * @param cost the work of the transition, plus the complexity of its state, plus the penalties below
 * @param features a bit for each {@link Dimension.Value} of the start, and one for the type of call. Empty with a
 *     penalty
 */
record IndexCandidate(State after, boolean hasNoCall, long cost, BitSet features) {
    /** Exceeds any real cost, so a checked transition always counts as cheaper. */
    private static final long UNCHECKED_COST = 1L << 32;

    private static final long INJECTED_COST = 2 * UNCHECKED_COST;

    private static final long NO_CALL_COST = 4 * UNCHECKED_COST;

    static IndexCandidate of(Transition transition) {
        long penalty = (transition.hasNoCall() ? NO_CALL_COST : 0)
                + (transition.move().hasInjectedFailure() ? INJECTED_COST : 0)
                + (transition.program().uses(Arg.UNCHECKED) ? UNCHECKED_COST : 0);
        BitSet features = new BitSet();
        boolean isOrdinary = penalty == 0;
        if (isOrdinary) {
            transition.from().start().values().forEach(value -> features.set(value.id()));
            features.set(Dimension.VALUES.size() + transition.move().type().ordinal());
        }
        long cost = penalty + transition.steps() + transition.complexity();
        return new IndexCandidate(transition.from().then(transition.move()), transition.hasNoCall(), cost, features);
    }
}
