package dev.pagetwin.checker.model.explore.engine;

import java.util.Arrays;
import java.util.List;

/** A shortest path from an initial state to a violation. States are in the model's encoding. */
public record ShortestTrace(long[] initial, List<Step> steps) {
    /**
     * One transition.
     *
     * @param action an index into {@link Model#actions}
     * @param ordinal the index among the successors of the previous state
     * @param state the new state; empty if the transition itself is the violation
     */
    public record Step(int action, int ordinal, long[] state) {
        @Override
        public String toString() {
            return action + "." + ordinal + Arrays.toString(state);
        }
    }

    public int length() {
        return steps.size();
    }

    @Override
    public String toString() {
        return Arrays.toString(initial) + " " + steps;
    }
}
