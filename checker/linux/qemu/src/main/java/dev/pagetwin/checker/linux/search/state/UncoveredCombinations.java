package dev.pagetwin.checker.linux.search.state;

import dev.pagetwin.checker.linux.search.state.Dimension.Value;
import java.util.BitSet;
import java.util.List;

/**
 * The pairs and triples of values, such as {@code folio=pmd} with {@code place=swap}, that no start state of a
 * {@link CoveringArray} covers yet. Each such combination is given by its number; see {@link ValueCombinations}.
 *
 * <p>A state covers the combinations of its own values, except those for which it is too weak a test; see
 * {@link Weakness}.
 */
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

    /** Returns how many more combinations a state with the {@code chosen} values would cover if it got one more. */
    int countCoveredByAdding(Value value, List<Value> chosen, Weakness weakness) {
        int[] count = {0};
        ValueCombinations.forEachWith(value, chosen, combination -> {
            if (isNewlyCovered(combination, weakness)) {
                count[0]++;
            }
        });
        return count[0];
    }

    /** Removes the combinations that a state with these values covers. */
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
