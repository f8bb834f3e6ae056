package dev.pagetwin.checker.model.explore.engine;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The result of a breadth-first search of all states of a model. The counts include only the levels of the search that
 * were finished. A <em>transition</em> is a step from a state to a successor, and its <em>action</em> is the operation
 * that it runs.
 *
 * @param distinctStates the number of distinct states found, including the successors of the last finished level
 * @param transitions the number of transitions taken
 * @param newStatesByDepth the number of new states at each depth
 * @param actions how often each action was used
 * @param counters the model's own statistics, in the order of their names in {@link Model#counters()}
 * @param violation the first violation, or null
 * @param reason why the search is incomplete, or null
 * @param collisionOdds the probability that the search missed a state because its hash equals that of another state; 0
 *     if the search compares states exactly
 */
public record SearchResult(
        Status status,
        long distinctStates,
        long transitions,
        List<Long> newStatesByDepth,
        List<Coverage> actions,
        List<Long> counters,
        @Nullable Violation violation,
        @Nullable String reason,
        double collisionOdds) {
    static SearchResult of(
            Model model, SearchTotals totals, Status status, @Nullable Violation violation, @Nullable String reason) {
        List<Coverage> coverage = new ArrayList<>();
        List<String> actions = model.actions();
        for (int i = 0; i < actions.size(); i++) {
            coverage.add(new Coverage(
                    actions.get(i),
                    totals.statesEnablingAction[i],
                    totals.transitionsByAction[i],
                    totals.newStatesByAction[i]));
        }
        return new SearchResult(
                status,
                totals.distinctStates(),
                totals.transitions,
                boxed(totals.levels()),
                coverage,
                boxed(totals.counters),
                violation,
                reason,
                model.keys() == Model.Keys.EXACT ? 0 : Fingerprint.collisionOdds(totals.distinctStates()));
    }

    private static List<Long> boxed(long[] values) {
        return Arrays.stream(values).boxed().toList();
    }

    /** How a search ends. */
    public enum Status {
        /** All reachable states were visited without a violation. */
        EXHAUSTED,
        /** A property is violated; the trace is a shortest one. */
        VIOLATED,
        /** The search ran out of memory, reached its limit on the number of states, or was cancelled. */
        INCOMPLETE
    }

    /**
     * A property violation.
     *
     * @param property the name of the property
     * @param trace a shortest sequence of steps that violates the property
     * @param ofProgress whether the trace ends in a state that cannot make progress, as in a deadlock
     */
    public record Violation(String property, ShortestTrace trace, boolean ofProgress) {}

    /**
     * How often one action was used.
     *
     * @param enabled the number of states in which the action could run
     * @param taken the number of transitions that ran the action
     * @param fresh the number of states that were first reached by the action
     */
    public record Coverage(String action, long enabled, long taken, long fresh) {}
}
