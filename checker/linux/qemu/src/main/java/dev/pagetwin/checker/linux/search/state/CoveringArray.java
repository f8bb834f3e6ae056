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
 * Chooses a short list of start states for tests, in which each valid pair of values occurs at least once. Such a list
 * is known as a covering array.
 *
 * <p>A <em>start state</em> describes the pages with which a test begins. It has one <em>value</em> for each of several
 * properties, the <em>dimensions</em>. An example of a pair is {@code folio=pmd} with {@code place=swap}. For the
 * dimensions that describe the page itself, triples are covered too. A <em>combination</em> is such a pair or triple.
 *
 * <p>The algorithm is greedy:
 *
 * <ol>
 *   <li>Take a random combination that no state covers yet.
 *   <li>For each other dimension, in random order, add the value that covers the most further combinations and keeps
 *       the state valid.
 *   <li>Mark the combinations of the new state as covered, and repeat.
 * </ol>
 *
 * <p>Two kinds of state are <em>weak</em> tests, and are avoided where possible. In an <em>unchecked</em> state, the
 * specification does not judge what the program reads. In a <em>halved</em> state, one of the values applies to only
 * half of the pages.
 */
final class CoveringArray {
    /** The values that make a state halved, or that choose the half. */
    private static final Set<Value> HALVING_VALUES = Dimension.VALUES.stream()
            .filter(value -> {
                StartState state = StartState.DEFAULT.with(List.of(value));
                return state.halvedValue() != null || state.usesLowerHalf();
            })
            .collect(Collectors.toSet());

    /**
     * Completes a list of values to a valid state, with defaults where possible. Returns null if that is impossible.
     */
    private final Function<List<Value>, @Nullable StartState> completeState;

    /** The combinations that no state covers yet, numbered by {@link ValueCombinations}. */
    private final BitSet uncovered = new BitSet();

    private final Dice dice;

    /**
     * Prepares to build one array.
     *
     * @param completeState completes a list of values to a valid state, with defaults where possible. Returns null if
     *     that is impossible
     */
    CoveringArray(Function<List<Value>, @Nullable StartState> completeState, Dice dice) {
        this.dice = dice;
        this.completeState = completeState;
    }

    /**
     * Returns the states. The first is the default state, or the valid state nearest to it. Combinations that no valid
     * state has are skipped.
     */
    List<StartState> build() {
        // At first, every combination is uncovered.
        Dimension.VALUES.forEach(value -> ValueCombinations.forEachWith(value, Dimension.VALUES, uncovered::set));
        List<StartState> states = new ArrayList<>();
        for (int combination : dice.shuffled(uncovered.stream().boxed().toList())) {
            // An earlier state may have covered this combination by now.
            if (!uncovered.get(combination)) {
                continue;
            }
            StartState state = growState(new ArrayList<>(ValueCombinations.decode(combination)));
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

        // Halved states go to the end of the list, which a search seldom has time to reach. Little is lost by that,
        // because the search also finds halved states by varying other states.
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
     * Whether a state that has a combination counts as a test of it. An ordinary state always counts. A weak state
     * counts only if the combination itself includes a value that causes the weakness.
     */
    private static boolean countsAsTestOf(int combination, boolean stateIsUnchecked, boolean stateIsHalved) {
        if (stateIsUnchecked && ValueCombinations.decode(combination).stream().noneMatch(Value::makesReadsUnchecked)) {
            return false;
        }
        if (stateIsHalved) {
            return ValueCombinations.decode(combination).stream().anyMatch(CoveringArray::makesHalvesDiffer);
        }
        return true;
    }

    /**
     * Adds to {@code chosen} the valid value of a dimension that covers the most new combinations. A value that makes
     * the state weak is taken only if no other value is valid. Among equally good values the default is usually taken,
     * because one unusual value can hide a bug that another would show.
     */
    private void addBestValue(Dimension dimension, List<Value> chosen, IntPredicate isNewlyCovered) {
        // The default is the first value, so it wins a tie unless the values are shuffled. A "rare" dimension has slow
        // or weak values. It is never shuffled, so it keeps its default unless another value covers more.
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
        // The order is: ordinary values, halving values, unchecked values. In each group the greatest gain comes first.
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
