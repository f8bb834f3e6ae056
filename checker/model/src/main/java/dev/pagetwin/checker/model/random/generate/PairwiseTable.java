package dev.pagetwin.checker.model.random.generate;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * Pairwise testing: generates few test cases, such that any two values of two different parameters occur together in at
 * least one case. Three parameters of two values each have 8 combinations, but the four rows 000, 011, 101 and 110
 * contain every pair. {@link PairwiseStressSizes} uses a table like this:
 *
 * <pre>{@code
 * Parameter<Integer> processes = table.addParameter(List.of(1, 2, 3));
 * Parameter<Integer> devices = table.addParameter(List.of(1, 2));
 * for (Row row : table.generateRows(random)) {
 *     test(row.get(processes), row.get(devices));
 * }
 * }</pre>
 */
final class PairwiseTable {
    /** Each row is the best of this many random rows. Trying more would gain little. */
    private static final int CANDIDATES_PER_ROW = 200;

    /** A column of the table, with its possible values. */
    record Parameter<T>(int column, List<T> values) {}

    /** One test case, with a value for each parameter. */
    static final class Row {
        /** For each column, the index of the row's value among the parameter's values. */
        private final int[] valueIndexes;

        private Row(int[] valueIndexes) {
            this.valueIndexes = valueIndexes;
        }

        <T> T get(Parameter<T> parameter) {
            return parameter.values().get(valueIndexes[parameter.column()]);
        }
    }

    /** The number of values of each column. */
    private final List<Integer> valueCounts = new ArrayList<>();

    private int largestValueCount = 1;

    <T> Parameter<T> addParameter(List<T> values) {
        Parameter<T> parameter = new Parameter<>(valueCounts.size(), values);
        valueCounts.add(values.size());
        largestValueCount = Math.max(largestValueCount, values.size());
        return parameter;
    }

    /** Greedily adds the random row that covers the most new pairs, until every pair is covered. */
    List<Row> generateRows(RandomNumbers random) {
        BitSet uncovered = allPairs();
        List<Row> rows = new ArrayList<>();
        while (!uncovered.isEmpty()) {
            int[] best = {};
            BitSet coveredByBest = new BitSet();
            // Keep drawing past the limit until a row covers something new.
            for (int i = 0; i < CANDIDATES_PER_ROW || coveredByBest.isEmpty(); i++) {
                int[] candidate = randomValueIndexes(random);
                BitSet newlyCovered = pairsIn(candidate);
                newlyCovered.and(uncovered);
                if (newlyCovered.cardinality() > coveredByBest.cardinality()) {
                    best = candidate;
                    coveredByBest = newlyCovered;
                }
            }
            rows.add(new Row(best));
            uncovered.andNot(coveredByBest);
        }
        return rows;
    }

    private int[] randomValueIndexes(RandomNumbers random) {
        int[] valueIndexes = new int[valueCounts.size()];
        for (int column = 0; column < valueIndexes.length; column++) {
            valueIndexes[column] = random.nextInt(valueCounts.get(column));
        }
        return valueIndexes;
    }

    /** The {@link #pairNumber} of every possible pair. */
    private BitSet allPairs() {
        BitSet pairs = new BitSet();
        for (int first = 0; first < valueCounts.size(); first++) {
            for (int second = 0; second < first; second++) {
                for (int firstValue = 0; firstValue < valueCounts.get(first); firstValue++) {
                    for (int secondValue = 0; secondValue < valueCounts.get(second); secondValue++) {
                        pairs.set(pairNumber(first, firstValue, second, secondValue));
                    }
                }
            }
        }
        return pairs;
    }

    /** The {@link #pairNumber} of every pair in a row. */
    private BitSet pairsIn(int[] valueIndexes) {
        BitSet pairs = new BitSet();
        for (int first = 0; first < valueIndexes.length; first++) {
            for (int second = 0; second < first; second++) {
                pairs.set(pairNumber(first, valueIndexes[first], second, valueIndexes[second]));
            }
        }
        return pairs;
    }

    /** A unique number for a pair, which is two columns with the index of a value of each. */
    private int pairNumber(int firstColumn, int firstValue, int secondColumn, int secondValue) {
        // Number all values of all columns. The pair is then a cell in a square table of those numbers.
        int first = firstColumn * largestValueCount + firstValue;
        int second = secondColumn * largestValueCount + secondValue;
        int tableWidth = valueCounts.size() * largestValueCount;
        return first * tableWidth + second;
    }
}
