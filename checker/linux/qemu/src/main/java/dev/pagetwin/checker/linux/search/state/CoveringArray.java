package dev.pagetwin.checker.linux.search.state;

import dev.pagetwin.checker.linux.search.state.Dimension.Value;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Greedily chooses a short list of start states that covers each valid pair of values, and each triple of those that
 * describe the page. It avoids values with a {@link Weakness} where possible.
 */
final class CoveringArray {
    private final ValidStartStates validStates;
    private final Dice dice;
    private final UncoveredCombinations uncovered = new UncoveredCombinations();

    CoveringArray(ValidStartStates validStates, Dice dice) {
        this.validStates = validStates;
        this.dice = dice;
    }

    /** The first state is the default one, or the valid state nearest to it. */
    List<StartState> build() {
        List<StartState> states = new ArrayList<>();
        for (int combination : dice.shuffled(uncovered.toList())) {
            if (!uncovered.contains(combination)) {
                continue;
            }
            StartState state = growState(ValueCombinations.decode(combination));
            if (state != null) {
                states.add(state);
            }
            // The combination is done, even if no valid state has it.
            uncovered.remove(combination);
        }
        return inTestingOrder(states);
    }

    /** Completes a combination, and marks what that covers. Null if no valid state has it. */
    private @Nullable StartState growState(List<Value> combination) {
        List<Value> chosen = new ArrayList<>(combination);
        StartState simplest = simplestStateWith(chosen);
        if (simplest == null) {
            return null;
        }
        Weakness weakness = Weakness.of(simplest);
        for (Dimension dimension : dice.shuffled(Dimension.ALL)) {
            boolean hasNoValueYet = Collections.disjoint(chosen, dimension.values());
            if (hasNoValueYet) {
                addFirstValid(rankValues(dimension, chosen, weakness), chosen);
            }
        }
        uncovered.removeCoveredBy(chosen, weakness);
        return simplestStateWith(chosen);
    }

    /**
     * The best first. The default usually wins a tie, because one unusual value can hide a bug that another would show.
     */
    private List<Value> rankValues(Dimension dimension, List<Value> chosen, Weakness weakness) {
        // The default is first, so it wins a tie unless shuffled. A "rare" dimension, with slow or weak values, never
        // is.
        boolean breaksTiesAtRandom = !dimension.rare() && dice.oneIn(3);
        List<Value> candidates =
                breaksTiesAtRandom ? dice.shuffled(dimension.values()) : new ArrayList<>(dimension.values());
        int[] gainById = new int[Dimension.VALUES.size()];
        for (Value value : candidates) {
            gainById[value.id()] = uncovered.countCoveredByAdding(value, chosen, weakness);
        }
        candidates.sort(Comparator.comparing(Value::makesReadsUnchecked)
                .thenComparing(Weakness::isHalving)
                .thenComparingInt(value -> -gainById[value.id()]));
        return candidates;
    }

    private void addFirstValid(List<Value> candidates, List<Value> chosen) {
        for (Value value : candidates) {
            chosen.add(value);
            if (simplestStateWith(chosen) != null) {
                return;
            }
            chosen.remove(value);
        }
    }

    private List<StartState> inTestingOrder(List<StartState> states) {
        Set<StartState> ordered = new LinkedHashSet<>();
        StartState simplest = simplestStateWith(List.of());
        if (simplest != null) {
            ordered.add(simplest);
        }

        // States whose halves differ go last, where a search seldom gets. It also finds them by varying other states.
        List<StartState> shuffled = dice.shuffled(states);
        shuffled.sort(Comparator.comparing(state -> state.halvedValue() != null));
        ordered.addAll(shuffled);
        return List.copyOf(ordered);
    }

    /** Uses defaults where possible. Null if no valid state has these values. */
    private @Nullable StartState simplestStateWith(List<Value> values) {
        return validStates.nearestWith(StartState.DEFAULT, values);
    }

    /** The {@link ValueCombinations} that no state of a {@link CoveringArray} covers yet. */
    private static final class UncoveredCombinations {
        private final BitSet numbers = everyCombination();

        private static BitSet everyCombination() {
            BitSet combinations = new BitSet();
            Dimension.VALUES.forEach(
                    value -> ValueCombinations.forEachWith(value, Dimension.VALUES, combinations::set));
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
}
