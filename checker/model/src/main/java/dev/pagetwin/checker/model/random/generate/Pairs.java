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

/** Chooses few combinations of values, such that each pair of values of two dimensions occurs in one of them. */
final class Pairs {
    /** Each combination is the best of so many random ones. More gain little. */
    private static final int CANDIDATES = 200;

    private final int[] sizes;
    private final int largest;
    private final BitSet uncovered = new BitSet();

    private Pairs(int[] sizes) {
        this.sizes = sizes;
        this.largest = Arrays.stream(sizes).max().orElse(1);
    }

    /**
     * The combinations, each as the index of a value for each dimension.
     *
     * @param sizes the number of values of each dimension
     */
    static List<int[]> covering(RandomNumbers random, int... sizes) {
        return new Pairs(sizes).build(random);
    }

    /**
     * Chooses among given cases, where not all combinations are possible. Each pair of values that some case has, a
     * chosen one has too.
     *
     * @param pairsOf the pairs that a case tests, each as a value with {@code equals}
     */
    static <T> List<T> choose(List<T> cases, Function<T, List<?>> pairsOf) {
        Map<@Nullable Object, Integer> numbers = new HashMap<>();
        List<BitSet> uncovered = new ArrayList<>();
        for (T candidate : cases) {
            BitSet pairs = new BitSet();
            pairsOf.apply(candidate).forEach(pair -> pairs.set(numbers.computeIfAbsent(pair, key -> numbers.size())));
            uncovered.add(pairs);
        }
        List<T> chosen = new ArrayList<>();
        while (uncovered.stream().anyMatch(pairs -> !pairs.isEmpty())) {
            int best = uncovered.indexOf(Collections.max(uncovered, Comparator.comparingInt(BitSet::cardinality)));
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
                    uncovered.set(pair(first, values % sizes[first], second, values / sizes[first]));
                }
            }
        }
        List<int[]> rows = new ArrayList<>();
        while (!uncovered.isEmpty()) {
            int[] best = {};
            BitSet gained = new BitSet();
            for (int i = 0; i < CANDIDATES || gained.isEmpty(); i++) {
                int[] row = Arrays.stream(sizes).map(random::nextInt).toArray();
                BitSet fresh = uncoveredIn(row);
                if (fresh.cardinality() > gained.cardinality()) {
                    best = row;
                    gained = fresh;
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
                pairs.set(pair(first, row[first], second, row[second]));
            }
        }
        pairs.and(uncovered);
        return pairs;
    }

    private int pair(int first, int firstValue, int second, int secondValue) {
        return ((first * largest + firstValue) * sizes.length + second) * largest + secondValue;
    }
}
