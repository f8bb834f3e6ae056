package dev.pagetwin.checker.linux.search.state;

import dev.pagetwin.checker.linux.search.state.Dimension.Value;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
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
 * <p>Some values make a state a poor test of its other values; see {@link Weakness}. They are avoided where possible.
 */
final class CoveringArray {
    private final ValidStartStates validStates;
    private final Dice dice;
    private final UncoveredCombinations uncovered = new UncoveredCombinations();

    CoveringArray(ValidStartStates validStates, Dice dice) {
        this.validStates = validStates;
        this.dice = dice;
    }

    /**
     * Returns the states. The first is the default state, or the valid state nearest to it. Combinations that no valid
     * state has are skipped.
     */
    List<StartState> build() {
        List<StartState> states = new ArrayList<>();
        for (int combination : dice.shuffled(uncovered.toList())) {
            // An earlier state may have covered this combination by now.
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

    /**
     * Adds a value of each missing dimension to a combination, and marks the combinations that this covers. Returns the
     * resulting state, or null if no valid state has the combination.
     */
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
     * Returns the values of a dimension, the best first. The best value covers the most new combinations together with
     * the {@code chosen} values. Values that would weaken the state come last. Among equally good values the default is
     * usually first, because one unusual value can hide a bug that another would show.
     */
    private List<Value> rankValues(Dimension dimension, List<Value> chosen, Weakness weakness) {
        // The default is the first value, so it wins a tie unless the values are shuffled. A "rare" dimension has slow
        // or weak values. It is never shuffled, so it keeps its default unless another value covers more.
        boolean breaksTiesAtRandom = !dimension.rare() && dice.oneIn(3);
        List<Value> candidates =
                breaksTiesAtRandom ? dice.shuffled(dimension.values()) : new ArrayList<>(dimension.values());
        int[] gainById = new int[Dimension.VALUES.size()];
        for (Value value : candidates) {
            gainById[value.id()] = uncovered.countCoveredByAdding(value, chosen, weakness);
        }
        // False sorts before true.
        candidates.sort(Comparator.comparing(Value::makesReadsUnchecked)
                .thenComparing(Weakness::isHalving)
                .thenComparingInt(value -> -gainById[value.id()]));
        return candidates;
    }

    /** Adds to {@code chosen} the first candidate with which a valid state exists. */
    private void addFirstValid(List<Value> candidates, List<Value> chosen) {
        for (Value value : candidates) {
            chosen.add(value);
            if (simplestStateWith(chosen) != null) {
                return;
            }
            chosen.remove(value);
        }
    }

    /** Shuffles the states, and puts the simplest valid state before them. */
    private List<StartState> inTestingOrder(List<StartState> states) {
        Set<StartState> ordered = new LinkedHashSet<>();
        StartState simplest = simplestStateWith(List.of());
        if (simplest != null) {
            ordered.add(simplest);
        }

        // States whose two halves differ go to the end of the list, which a search seldom has time to reach. Little is
        // lost by that, because the search also finds such states by varying other states.
        List<StartState> shuffled = dice.shuffled(states);
        shuffled.sort(Comparator.comparing(state -> state.halvedValue() != null));
        ordered.addAll(shuffled);
        return List.copyOf(ordered);
    }

    /** Completes some values to a valid state, with defaults where possible. Returns null if that is impossible. */
    private @Nullable StartState simplestStateWith(List<Value> values) {
        return validStates.nearestWith(StartState.DEFAULT, values);
    }
}
