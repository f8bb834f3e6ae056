package dev.pagetwin.checker.model.random.generate;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Pairwise testing for a given list of test cases: chooses a few of them, such that any two parameter values that occur
 * together in some case also do so in a chosen case. The method is greedy: it keeps adding the case that covers the
 * most pairs that are not covered yet. If every combination of values is possible, {@link PairwiseTable} is simpler.
 */
final class PairwiseSelection {
    private PairwiseSelection() {}

    /**
     * Chooses a subset of the given cases that covers every pair which any of them has.
     *
     * @param pairsOf the pairs that a case tests, each as a value with {@code equals}
     */
    static <T> List<T> chooseCovering(List<T> cases, Function<T, List<?>> pairsOf) {
        Map<@Nullable Object, Integer> pairNumbers = new HashMap<>();
        // For each case, its pairs that no chosen case covers yet.
        List<BitSet> uncovered = new ArrayList<>();
        for (T candidate : cases) {
            BitSet pairs = new BitSet();
            // Each distinct pair gets the next free number when it is first seen.
            pairsOf.apply(candidate)
                    .forEach(pair -> pairs.set(pairNumbers.computeIfAbsent(pair, _ -> pairNumbers.size())));
            uncovered.add(pairs);
        }
        List<T> chosen = new ArrayList<>();
        while (uncovered.stream().anyMatch(pairs -> !pairs.isEmpty())) {
            BitSet mostUncovered = Collections.max(uncovered, Comparator.comparingInt(BitSet::cardinality));
            int best = uncovered.indexOf(mostUncovered);
            BitSet gained = (BitSet) uncovered.get(best).clone();
            uncovered.forEach(pairs -> pairs.andNot(gained));
            chosen.add(cases.get(best));
        }
        return chosen;
    }
}
