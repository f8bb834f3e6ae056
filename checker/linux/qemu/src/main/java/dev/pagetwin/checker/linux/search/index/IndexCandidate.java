package dev.pagetwin.checker.linux.search.index;

import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.litmus.syscall.Arg;
import java.util.BitSet;

/**
 * A test that {@link FunctionTests} may keep for the index. It is made from a {@link Transition}: one system call, made
 * in one state of memory.
 *
 * @param after the state after the tested call. A {@link State} lists the calls that lead to it, so it is enough to
 *     repeat the test
 * @param hasNoCall whether the test only builds its state, and tests no call
 * @param cost the work of running the transition, plus the complexity of its state, plus the penalties below
 * @param features a bit for each property of the memory at the start, such as {@code folio=pmd}
 *     ({@link Dimension.Value}), and a bit for the type of the call. Empty for a transition that has a penalty
 */
record IndexCandidate(State after, boolean hasNoCall, long cost, BitSet features) {
    /**
     * The penalty for a transition whose results are not checked against the specification. It exceeds any real cost,
     * so a checked transition always counts as cheaper.
     */
    private static final long UNCHECKED_COST = 1L << 32;

    /** The penalty for a transition with an injected failure or SIGKILL. That is worse than any unchecked one. */
    private static final long INJECTED_COST = 2 * UNCHECKED_COST;

    /** The penalty for a transition that only builds its state, and tests no call. This is the worst of all. */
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
