package dev.pagetwin.checker.model.random.generate;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.IntFunction;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Greedily chooses test cases until each pair of parameter values occurs in one: a covering array. */
final class PairwiseSelection {
    /** A test case, with the numbers of its pairs. */
    record Candidate<T>(T testCase, BitSet pairs) {}

    private PairwiseSelection() {}

    /** Covers each pair that some case has. The pairs must be values with {@code equals}. */
    static <T> List<T> chooseCovering(List<T> cases, Function<T, List<?>> pairsOf) {
        Map<@Nullable Object, Integer> pairNumbers = new HashMap<>();
        List<Candidate<T>> candidates = new ArrayList<>();
        for (T testCase : cases) {
            BitSet pairs = new BitSet();
            pairsOf.apply(testCase)
                    .forEach(pair -> pairs.set(pairNumbers.computeIfAbsent(pair, _ -> pairNumbers.size())));
            candidates.add(new Candidate<>(testCase, pairs));
        }
        BitSet wanted = new BitSet();
        wanted.set(0, pairNumbers.size());
        return chooseCovering(wanted, candidates.size(), candidates::get);
    }

    /**
     * Each choice is the first of the candidates that cover the most new pairs.
     *
     * @param candidate gives the candidates of a choice, from 0. It is asked for more than {@code candidatesPerChoice}
     *     until one covers a new pair
     */
    static <T> List<T> chooseCovering(BitSet wanted, int candidatesPerChoice, IntFunction<Candidate<T>> candidate) {
        BitSet uncovered = (BitSet) wanted.clone();
        BitSet gained = new BitSet();
        List<T> chosen = new ArrayList<>();
        while (!uncovered.isEmpty()) {
            Candidate<T> best = null;
            int bestGain = 0;
            for (int i = 0; best == null || i < candidatesPerChoice; i++) {
                Candidate<T> next = candidate.apply(i);
                gained.clear();
                gained.or(next.pairs());
                gained.and(uncovered);
                if (gained.cardinality() > bestGain) {
                    best = next;
                    bestGain = gained.cardinality();
                }
            }
            chosen.add(best.testCase());
            uncovered.andNot(best.pairs());
        }
        return chosen;
    }
}
