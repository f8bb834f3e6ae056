package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.search.Corpus.Distance;
import dev.pagetwin.checker.linux.search.state.Dimension;
import java.util.HashMap;
import java.util.Map;

/**
 * Learns which properties of a start state decide the path that a call takes through the patch. The sources of tests
 * ask it, through the {@link Corpus}, which properties they can change without losing the patch.
 *
 * <p>For example, if 80 % of the calls with {@code folio=pmd} took a path, and 20 % of those with {@code folio=small},
 * a change from the first to the second keeps that path with a chance of about 0.25.
 */
final class PathOdds {
    /** Added to the counts of a rate, to avoid a division by zero. */
    private static final double RATE_SMOOTHING = 1.0;

    /** Added to the observed and the expected count, so that the chance for an untried value is 1. */
    private static final double CHANCE_SMOOTHING = 0.5;

    /** For each {@link Dimension.Value}, by its id: how many calls were made in a start state with that value. */
    private final int[] callsByValue = new int[Dimension.VALUES.size()];

    /** For each {@link Reach#path}: how many of the calls in {@link #callsByValue} took that path. */
    private final Map<Integer, int[]> callsByPathAndValue = new HashMap<>();

    /** Counts a transition's call for each value of its start state. */
    void add(Transition transition, Distance distance) {
        for (Dimension.Value value : transition.from().start().values()) {
            callsByValue[value.id()]++;
            if (distance != Distance.ELSEWHERE) {
                callsOnPathOf(transition)[value.id()]++;
            }
        }
    }

    /**
     * Estimates the chance that a transition's call still takes the same path if its start state gets the value
     * {@code other}. The estimate is the rate at which calls took the path with that value, divided by the rate with
     * the value that it replaces. The estimate may exceed 1.
     */
    double chanceToRunSamePatchCode(Transition transition, Dimension.Value other) {
        int[] callsOnPath = callsOnPathOf(transition);
        Dimension.Value replaced = transition.from().start().values().get(other.dimensionIndex());
        double rateWithReplaced =
                (callsOnPath[replaced.id()] + RATE_SMOOTHING) / (callsByValue[replaced.id()] + RATE_SMOOTHING);
        double expectedWithOther = callsByValue[other.id()] * rateWithReplaced;
        int observedWithOther = callsOnPath[other.id()];
        return (observedWithOther + CHANCE_SMOOTHING) / (expectedWithOther + CHANCE_SMOOTHING);
    }

    /** Returns the counts, by value id, of the calls that took the same path as a transition. */
    private int[] callsOnPathOf(Transition transition) {
        return callsByPathAndValue.computeIfAbsent(transition.reach().path(), _ -> new int[callsByValue.length]);
    }
}
