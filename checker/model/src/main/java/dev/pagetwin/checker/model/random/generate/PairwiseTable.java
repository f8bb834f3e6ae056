package dev.pagetwin.checker.model.random.generate;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/** Generates few test cases, in which any two values of two different parameters occur together. */
final class PairwiseTable {
    /** Trying more would gain little. */
    private static final int CANDIDATES_PER_ROW = 200;

    record Parameter<T>(int column, List<T> values) {}

    static final class Row {
        private final int[] valueIndexes;

        private Row(int[] valueIndexes) {
            this.valueIndexes = valueIndexes;
        }

        <T> T get(Parameter<T> parameter) {
            return parameter.values().get(valueIndexes[parameter.column()]);
        }
    }

    private final List<Integer> valueCounts = new ArrayList<>();

    private int largestValueCount = 1;

    <T> Parameter<T> addParameter(List<T> values) {
        Parameter<T> parameter = new Parameter<>(valueCounts.size(), values);
        valueCounts.add(values.size());
        largestValueCount = Math.max(largestValueCount, values.size());
        return parameter;
    }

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

    private BitSet pairsIn(int[] valueIndexes) {
        BitSet pairs = new BitSet();
        for (int first = 0; first < valueIndexes.length; first++) {
            for (int second = 0; second < first; second++) {
                pairs.set(pairNumber(first, valueIndexes[first], second, valueIndexes[second]));
            }
        }
        return pairs;
    }

    private int pairNumber(int firstColumn, int firstValue, int secondColumn, int secondValue) {
        // Number all values of all columns. The pair is then a cell in a square table of those numbers.
        int first = firstColumn * largestValueCount + firstValue;
        int second = secondColumn * largestValueCount + secondValue;
        int tableWidth = valueCounts.size() * largestValueCount;
        return first * tableWidth + second;
    }
}
