package dev.pagetwin.checker.model.explore.engine;

import java.util.Arrays;
import java.util.List;

/** A shortest path from an initial state to a violation, in the model's encoding. */
public record ShortestTrace(long[] initial, List<Step> steps) {
    /**
     * {@code ordinal} is the index among the successors. {@code state} is empty if the transition itself is the
     * violation.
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
