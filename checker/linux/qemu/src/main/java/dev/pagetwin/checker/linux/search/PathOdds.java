package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.search.Corpus.Distance;
import dev.pagetwin.checker.linux.search.state.Dimension;
import java.util.HashMap;
import java.util.Map;

/** Learns which properties of a start state can change without losing a call's path through the patch. */
final class PathOdds {
    /** Added to the counts of a rate, to avoid a division by zero. */
    private static final double RATE_SMOOTHING = 1.0;

    /** Added to the observed and the expected count, so that the chance for an untried value is 1. */
    private static final double CHANCE_SMOOTHING = 0.5;

    private final int[] callsByValue = new int[Dimension.VALUES.size()];

    private final Map<Integer, int[]> callsByPathAndValue = new HashMap<>();

    void add(Transition transition, Distance distance) {
        for (Dimension.Value value : transition.from().start().values()) {
            callsByValue[value.id()]++;
            if (distance != Distance.ELSEWHERE) {
                callsOnPathOf(transition)[value.id()]++;
            }
        }
    }

    /** The rate of this path with {@code other}, divided by that with the value that it replaces. May exceed 1. */
    double chanceToRunSamePatchCode(Transition transition, Dimension.Value other) {
        int[] callsOnPath = callsOnPathOf(transition);
        Dimension.Value replaced = transition.from().start().values().get(other.dimensionIndex());
        double rateWithReplaced =
                (callsOnPath[replaced.id()] + RATE_SMOOTHING) / (callsByValue[replaced.id()] + RATE_SMOOTHING);
        double expectedWithOther = callsByValue[other.id()] * rateWithReplaced;
        int observedWithOther = callsOnPath[other.id()];
        return (observedWithOther + CHANCE_SMOOTHING) / (expectedWithOther + CHANCE_SMOOTHING);
    }

    private int[] callsOnPathOf(Transition transition) {
        return callsByPathAndValue.computeIfAbsent(transition.reach().path(), _ -> new int[callsByValue.length]);
    }
}
