package dev.pagetwin.checker.model.random.generate;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/** Parameters whose values all go together. Their combinations are many, so the candidates for a row are drawn. */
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
        return PairwiseSelection.chooseCovering(allPairs(), CANDIDATES_PER_ROW, _ -> {
            int[] valueIndexes = randomValueIndexes(random);
            return new PairwiseSelection.Candidate<>(new Row(valueIndexes), pairsIn(valueIndexes));
        });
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
