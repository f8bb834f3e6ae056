package dev.pagetwin.checker.linux.search.state;

import dev.pagetwin.checker.linux.search.state.Dimension.Value;
import java.util.BitSet;
import java.util.List;

/** The {@link ValueCombinations} that no state of a {@link CoveringArray} covers yet. */
final class UncoveredCombinations {
    private final BitSet numbers = everyCombination();

    private static BitSet everyCombination() {
        BitSet combinations = new BitSet();
        Dimension.VALUES.forEach(value -> ValueCombinations.forEachWith(value, Dimension.VALUES, combinations::set));
        return combinations;
    }

    List<Integer> toList() {
        return numbers.stream().boxed().toList();
    }

    boolean contains(int combination) {
        return numbers.get(combination);
    }

    void remove(int combination) {
        numbers.clear(combination);
    }

    int countCoveredByAdding(Value value, List<Value> chosen, Weakness weakness) {
        int[] count = {0};
        ValueCombinations.forEachWith(value, chosen, combination -> {
            if (isNewlyCovered(combination, weakness)) {
                count[0]++;
            }
        });
        return count[0];
    }

    void removeCoveredBy(List<Value> values, Weakness weakness) {
        for (Value value : values) {
            ValueCombinations.forEachWith(value, values, combination -> {
                if (isNewlyCovered(combination, weakness)) {
                    remove(combination);
                }
            });
        }
    }

    private boolean isNewlyCovered(int combination, Weakness weakness) {
        return contains(combination) && weakness.countsAsTestOf(combination);
    }
}
