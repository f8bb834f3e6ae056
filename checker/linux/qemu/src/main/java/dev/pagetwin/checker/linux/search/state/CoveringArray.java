package dev.pagetwin.checker.linux.search.state;

import dev.pagetwin.checker.linux.search.state.Dimension.Value;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Builds a covering array for {@link ValidStartStates#covering}: a short list of start states in which each valid pair
 * of values, such as {@code folio=pmd} with {@code place=swap}, occurs at least once. Some triples are covered too; see
 * {@link ValueCombinations}. The algorithm is greedy:
 *
 * <ol>
 *   <li>Take a random combination of values that no state covers yet.
 *   <li>For each other dimension, in random order, add the value that covers the most further combinations and keeps
 *       the state valid.
 *   <li>Mark the combinations of the new state as covered, and repeat.
 * </ol>
 */
final class CoveringArray {
    /** The values that treat the two halves of the pages differently. */
    private static final Set<Value> HALVING_VALUES = Dimension.VALUES.stream()
            .filter(value -> {
                StartState state = StartState.DEFAULT.with(List.of(value));
                return state.halvedValue() != null || state.usesLowerHalf();
            })
            .collect(Collectors.toSet());

    /** Returns the valid state nearest to the default that has some values, or null if there is none. */
    private final Function<List<Value>, @Nullable StartState> completeState;

    /** The combinations that no state covers yet, numbered by {@link ValueCombinations}. */
    private final BitSet uncovered = new BitSet();

    private final Dice dice;

    /**
     * Prepares to build one array.
     *
     * @param completeState returns the valid state nearest to the default that has the given values, or null if there
     *     is none
     */
    CoveringArray(Function<List<Value>, @Nullable StartState> completeState, Dice dice) {
        this.dice = dice;
        this.completeState = completeState;
    }

    /**
     * Returns the states, with the one nearest to the default first. Combinations that no valid state has are skipped.
     */
    List<StartState> build() {
        // At first, every combination is uncovered.
        Dimension.VALUES.forEach(value -> ValueCombinations.forEachWith(value, Dimension.VALUES, uncovered::set));
        List<StartState> states = new ArrayList<>();
        for (int combination : dice.shuffled(uncovered.stream().boxed().toList())) {
            // An earlier state may have covered this combination by now.
            boolean isStillUncovered = uncovered.get(combination);
            StartState state =
                    isStillUncovered ? growState(new ArrayList<>(ValueCombinations.decode(combination))) : null;
            if (state != null) {
                states.add(state);
            }
            // The combination is done, even if no valid state has it.
            uncovered.clear(combination);
        }
        Set<StartState> ordered = new LinkedHashSet<>();
        StartState nearestToDefault = completeState.apply(List.of());
        if (nearestToDefault != null) {
            ordered.add(nearestToDefault);
        }

        // States whose two halves differ go to the end of the list, which a search seldom has the budget to reach. That
        // costs little, since the search also finds them by varying other states.
        List<StartState> shuffled = dice.shuffled(states);
        shuffled.sort(Comparator.comparing(state -> state.halvedValue() != null));
        ordered.addAll(shuffled);
        return List.copyOf(ordered);
    }

    /**
     * Adds a value of each missing dimension to {@code chosen}, and marks the combinations that this covers. Returns
     * the resulting state, or null if no valid state has the initial values.
     */
    private @Nullable StartState growState(List<Value> chosen) {
        StartState nearestToDefault = completeState.apply(chosen);
        if (nearestToDefault == null) {
            return null;
        }
        boolean unchecked = nearestToDefault.values().stream().anyMatch(Value::makesReadsUnchecked);
        boolean halved = nearestToDefault.halvedValue() != null;
        IntPredicate isNewlyCovered =
                combination -> uncovered.get(combination) && countsAsTestOf(combination, unchecked, halved);
        for (Dimension dimension : dice.shuffled(Dimension.ALL)) {
            if (Collections.disjoint(chosen, dimension.values())) {
                addBestValue(dimension, chosen, isNewlyCovered);
            }
        }
        for (Value value : chosen) {
            ValueCombinations.forEachWith(value, chosen, combination -> {
                if (isNewlyCovered.test(combination)) {
                    uncovered.clear(combination);
                }
            });
        }
        return completeState.apply(chosen);
    }

    /**
     * Whether a state that has a combination counts as a test of it. Two kinds of state are weak tests: those whose
     * reads the specification does not judge, and those in which only half of the pages have one of the values. A weak
     * state counts only if the combination includes a value that causes the weakness.
     */
    private static boolean countsAsTestOf(int combination, boolean stateIsUnchecked, boolean stateIsHalved) {
        if (stateIsUnchecked && ValueCombinations.decode(combination).stream().noneMatch(Value::makesReadsUnchecked)) {
            return false;
        }
        return !stateIsHalved
                || ValueCombinations.decode(combination).stream().anyMatch(CoveringArray::makesHalvesDiffer);
    }

    /**
     * Adds to {@code chosen} the valid value of a dimension that covers the most new combinations. Values that make the
     * state a weak test come last. Among equally good values the default is usually taken, since unusual values mask
     * each other's bugs.
     */
    private void addBestValue(Dimension dimension, List<Value> chosen, IntPredicate isNewlyCovered) {
        // The default value is the first, so it wins a tie unless the values are shuffled. A dimension that is marked
        // as rare is never shuffled, so that it gets another value only where that covers more.
        boolean breaksTiesAtRandom = !dimension.rare() && dice.oneIn(3);
        List<Value> candidates =
                breaksTiesAtRandom ? dice.shuffled(dimension.values()) : new ArrayList<>(dimension.values());
        // For each candidate, by its id: how many new combinations it would cover.
        int[] gains = new int[Dimension.VALUES.size()];
        for (Value value : candidates) {
            ValueCombinations.forEachWith(value, chosen, combination -> {
                if (isNewlyCovered.test(combination)) {
                    gains[value.id()]++;
                }
            });
        }
        // Sort the unchecked values last, and the halving values before them. Otherwise the greatest gain comes first.
        candidates.sort(Comparator.comparing(Value::makesReadsUnchecked)
                .thenComparing(CoveringArray::makesHalvesDiffer)
                .thenComparingInt(value -> -gains[value.id()]));
        // Take the first candidate with which a valid state exists.
        for (Value value : candidates) {
            chosen.add(value);
            if (completeState.apply(chosen) != null) {
                return;
            }
            chosen.remove(value);
        }
    }

    private static boolean makesHalvesDiffer(Value value) {
        return HALVING_VALUES.contains(value);
    }
}
