package dev.pagetwin.checker.model.random.generate;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Pairwise testing: chooses few test cases such that any two values of two different dimensions occur together in at
 * least one. Three dimensions of two values each have 8 combinations, but the four rows 000, 011, 101 and 110 contain
 * every pair.
 *
 * <p>Both methods are greedy: they keep adding the case that covers the most pairs that are not covered yet.
 */
final class Pairs {
    /** Each row is the best of this many random rows. Trying more would gain little. */
    private static final int CANDIDATES = 200;

    /** The number of values of each dimension. */
    private final int[] sizes;

    private final int largestSize;

    /** The pairs that no row covers yet, numbered by {@link #pairNumber}. */
    private final BitSet uncovered = new BitSet();

    private Pairs(int[] sizes) {
        this.sizes = sizes;
        this.largestSize = Arrays.stream(sizes).max().orElse(1);
    }

    /**
     * Generates rows that cover all pairs. A row holds the index of one value for each dimension.
     *
     * @param sizes the number of values of each dimension
     */
    static List<int[]> covering(RandomNumbers random, int... sizes) {
        return new Pairs(sizes).build(random);
    }

    /**
     * Chooses a subset of the given cases that covers every pair which any of them has. For use where not all
     * combinations are possible.
     *
     * @param pairsOf the pairs that a case tests, each as a value with {@code equals}
     */
    static <T> List<T> choose(List<T> cases, Function<T, List<?>> pairsOf) {
        Map<@Nullable Object, Integer> pairNumbers = new HashMap<>();
        // For each case, its pairs that no chosen case covers yet.
        List<BitSet> uncovered = new ArrayList<>();
        for (T candidate : cases) {
            BitSet pairs = new BitSet();
            // Each distinct pair gets the next free number when it is first seen.
            pairsOf.apply(candidate)
                    .forEach(pair -> pairs.set(pairNumbers.computeIfAbsent(pair, key -> pairNumbers.size())));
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

    private List<int[]> build(RandomNumbers random) {
        for (int first = 0; first < sizes.length; first++) {
            for (int second = 0; second < first; second++) {
                for (int values = 0; values < sizes[first] * sizes[second]; values++) {
                    int firstValue = values % sizes[first];
                    int secondValue = values / sizes[first];
                    uncovered.set(pairNumber(first, firstValue, second, secondValue));
                }
            }
        }
        List<int[]> rows = new ArrayList<>();
        while (!uncovered.isEmpty()) {
            int[] best = {};
            BitSet gained = new BitSet();
            // Keep drawing past the limit until a row covers something new.
            for (int i = 0; i < CANDIDATES || gained.isEmpty(); i++) {
                int[] row = Arrays.stream(sizes).map(random::nextInt).toArray();
                BitSet newlyCovered = uncoveredIn(row);
                if (newlyCovered.cardinality() > gained.cardinality()) {
                    best = row;
                    gained = newlyCovered;
                }
            }
            rows.add(best);
            uncovered.andNot(gained);
        }
        return rows;
    }

    private BitSet uncoveredIn(int[] row) {
        BitSet pairs = new BitSet();
        for (int first = 0; first < row.length; first++) {
            for (int second = 0; second < first; second++) {
                pairs.set(pairNumber(first, row[first], second, row[second]));
            }
        }
        pairs.and(uncovered);
        return pairs;
    }

    /** A unique number for a pair, which is two dimensions with a value of each. */
    private int pairNumber(int first, int firstValue, int second, int secondValue) {
        // The four numbers are the digits of a mixed-radix number.
        return ((first * largestSize + firstValue) * sizes.length + second) * largestSize + secondValue;
    }
}
