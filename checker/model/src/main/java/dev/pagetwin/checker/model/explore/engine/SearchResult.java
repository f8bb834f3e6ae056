package dev.pagetwin.checker.model.explore.engine;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The result of a breadth-first search. The counts include only the finished levels.
 *
 * @param distinctStates the number of distinct states found, including the successors of the last finished level
 * @param counters the model's own statistics, in the order of their names in {@link Model#counters()}
 * @param reason why the search is incomplete, or null
 * @param collisionOdds the probability that a hash collision hid a state; 0 for exact keys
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

    public enum Status {
        /** All reachable states were visited without a violation. */
        EXHAUSTED,
        /** A property is violated; the trace is a shortest one. */
        VIOLATED,
        /** The search ran out of memory, reached its limit on the number of states, or was cancelled. */
        INCOMPLETE
    }

    /** A violation and a shortest trace. {@code ofProgress} means that its last state cannot make progress. */
    public record Violation(String property, ShortestTrace trace, boolean ofProgress) {}

    /** The states that enable an action, its transitions, and the states that it reached first. */
    public record Coverage(String action, long enabled, long taken, long fresh) {}
}
