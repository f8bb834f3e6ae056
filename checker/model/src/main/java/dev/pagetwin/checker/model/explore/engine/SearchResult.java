package dev.pagetwin.checker.model.explore.engine;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The result of an exhaustive search. Counts cover fully expanded levels only.
 *
 * @param distinct states reached, including the last level
 * @param transitions successors of the expanded states
 * @param levels the number of new states at each depth
 * @param actions coverage per action
 * @param counters the values of {@link Model#counters()}
 * @param violation the first violation, or null
 * @param reason why the search is incomplete, or null
 * @param collisionOdds the probability that a hash collision hid a state; 0 for exact keys
 */
public record SearchResult(
        Status status,
        long distinct,
        long transitions,
        List<Long> levels,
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
        /** The search ran out of memory, or was cancelled. */
        INCOMPLETE
    }

    /**
     * A property violation.
     *
     * @param property the name of the property
     * @param trace a shortest trace that violates it
     * @param ofProgress whether the trace ends in a state that {@link Sink#stateStalls}
     */
    public record Violation(String property, ShortestTrace trace, boolean ofProgress) {}

    /**
     * Coverage of one action.
     *
     * @param enabled states in which it was enabled
     * @param taken transitions that used it
     * @param fresh states first reached through it
     */
    public record Coverage(String action, long enabled, long taken, long fresh) {}
}
