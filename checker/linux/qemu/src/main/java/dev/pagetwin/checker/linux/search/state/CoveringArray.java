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
import java.util.function.IntConsumer;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Builds a covering array for {@link StartStates#covering}: a short list of start states in which every valid
 * <em>combination</em> of values occurs. A start state describes a prepared mapping, and has one <em>value</em> in each
 * <em>dimension</em>; {@code folio=pmd} is a value of the dimension {@code folio}. A combination is a pair of values of
 * any two dimensions, or a triple of values of dimensions that describe the page itself.
 *
 * <p>The algorithm is greedy. It takes a random combination that no state covers yet. For each other dimension, in
 * random order, it adds the value that covers the most further combinations and keeps the state valid. It marks the
 * combinations of the new state as covered, and repeats.
 *
 * <p>Two kinds of state are <em>weak</em> tests. In an <em>unchecked</em> state the specification does not judge reads.
 * In a <em>halved</em> state only half of the pages have one of the values. A weak state covers a combination only if
 * the combination includes a value that causes the weakness. All other combinations must still occur in a state that is
 * not weak.
 *
 * <p>The <em>plainest</em> state with some values has the defaults in all other dimensions, wherever that is valid.
 */
final class CoveringArray {
    private static final int VALUE_COUNT = Dimension.VALUES.size();

    /** The values that treat the two halves of the pages differently. */
    private static final Set<Value> HALVING_VALUES = Dimension.VALUES.stream()
            .filter(value -> {
                StartState state = StartState.DEFAULT.with(List.of(value));
                return state.halvedValue() != null || state.usesLowerHalf();
            })
            .collect(Collectors.toSet());

    /** Returns the plainest valid state that has some values, or null if there is none. */
    private final Function<List<Value>, @Nullable StartState> completeState;

    /** The combinations that no state covers yet, numbered by {@link #encode}. */
    private final BitSet uncovered = new BitSet();

    private final Dice dice;

    /**
     * Prepares to build one array.
     *
     * @param completeState returns the plainest valid state that has the given values, or null if there is none
     */
    CoveringArray(Function<List<Value>, @Nullable StartState> completeState, Dice dice) {
        this.dice = dice;
        this.completeState = completeState;
    }

    /** Returns the states, with the plainest first. Combinations that no valid state has are skipped. */
    List<StartState> build() {
        // At first, every combination is uncovered.
        Dimension.VALUES.forEach(value -> forEachCombination(value, Dimension.VALUES, uncovered::set));
        List<StartState> states = new ArrayList<>();
        for (int combination : dice.shuffled(uncovered.stream().boxed().toList())) {
            // An earlier state may have covered this combination by now.
            boolean isStillUncovered = uncovered.get(combination);
            StartState state = isStillUncovered ? growState(new ArrayList<>(decode(combination))) : null;
            if (state != null) {
                states.add(state);
            }
            // The combination is done, even if no valid state has it.
            uncovered.clear(combination);
        }
        Set<StartState> ordered = new LinkedHashSet<>();
        StartState plainest = completeState.apply(List.of());
        if (plainest != null) {
            ordered.add(plainest);
        }

        // Halved states go to the end of the list (false sorts before true), which a search seldom has the budget to
        // reach. That costs little, since the search also finds them by varying other states.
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
        StartState plainest = completeState.apply(chosen);
        if (plainest == null) {
            return null;
        }
        boolean unchecked = plainest.values().stream().anyMatch(Value::unchecked);
        boolean halved = plainest.halvedValue() != null;
        // A weak state covers only the combinations with a value that makes it weak; see the class comment.
        IntPredicate isNewlyCovered = combination -> uncovered.get(combination)
                && (!unchecked || decode(combination).stream().anyMatch(Value::unchecked))
                && (!halved || decode(combination).stream().anyMatch(CoveringArray::makesHalvesDiffer));
        for (Dimension dimension : dice.shuffled(Dimension.ALL)) {
            if (Collections.disjoint(chosen, dimension.values())) {
                addBestValue(dimension, chosen, isNewlyCovered);
            }
        }
        for (Value value : chosen) {
            forEachCombination(value, chosen, combination -> {
                if (isNewlyCovered.test(combination)) {
                    uncovered.clear(combination);
                }
            });
        }
        return completeState.apply(chosen);
    }

    /**
     * Adds to {@code chosen} the valid value of a dimension that covers the most new combinations. Values that weaken
     * the state come last. Among equally good values the default is usually taken, since unusual values mask each
     * other's bugs.
     */
    private void addBestValue(Dimension dimension, List<Value> chosen, IntPredicate isNewlyCovered) {
        // The default value is the first, so it wins a tie unless the values are shuffled. A dimension that is marked
        // as rare is never shuffled, so that it gets another value only where that covers more.
        boolean breaksTiesAtRandom = !dimension.rare() && dice.oneIn(3);
        List<Value> candidates =
                breaksTiesAtRandom ? dice.shuffled(dimension.values()) : new ArrayList<>(dimension.values());
        // For each candidate, by its id: how many new combinations it would cover.
        int[] gains = new int[VALUE_COUNT];
        for (Value value : candidates) {
            forEachCombination(value, chosen, combination -> {
                if (isNewlyCovered.test(combination)) {
                    gains[value.id()]++;
                }
            });
        }
        // Sort the unchecked values last, and the halving values before them. Otherwise the greatest gain comes first.
        candidates.sort(Comparator.comparing(Value::unchecked)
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

    /**
     * Calls {@code action} with the encoded number of each pair and triple that {@code value} forms with {@code
     * others}.
     */
    private static void forEachCombination(Value value, List<Value> others, IntConsumer action) {
        for (Value second : others) {
            if (second.dimension() == value.dimension()) {
                continue;
            }
            // A pair is encoded as a triple that repeats its greater id.
            action.accept(encode(value.id(), second.id(), Math.max(value.id(), second.id())));
            if (!describesPage(value) || !describesPage(second)) {
                continue;
            }
            for (Value third : others) {
                // Requiring a later dimension for the third value visits each triple only once.
                if (third.dimension() > second.dimension()
                        && third.dimension() != value.dimension()
                        && describesPage(third)) {
                    action.accept(encode(value.id(), second.id(), third.id()));
                }
            }
        }
    }

    private static boolean makesHalvesDiffer(Value value) {
        return HALVING_VALUES.contains(value);
    }

    /** Whether a value's dimension describes the page itself, so that its triples are covered too. */
    private static boolean describesPage(Value value) {
        return Dimension.ALL.get(value.dimension()).ofPage();
    }

    /**
     * Returns the number of a combination, given the ids of its values. The ids are sorted, so that their order does
     * not matter, and then used as the three digits of a number in base {@link #VALUE_COUNT}.
     */
    private static int encode(int a, int b, int c) {
        int smallest = Math.min(a, Math.min(b, c));
        int greatest = Math.max(a, Math.max(b, c));
        int middle = a + b + c - smallest - greatest;
        return (smallest * VALUE_COUNT + middle) * VALUE_COUNT + greatest;
    }

    /** The inverse of {@link #encode}. */
    private static List<Value> decode(int number) {
        int smallest = number / VALUE_COUNT / VALUE_COUNT;
        int middle = number / VALUE_COUNT % VALUE_COUNT;
        int greatest = number % VALUE_COUNT;
        return IntStream.of(smallest, middle, greatest)
                .distinct()
                .mapToObj(Dimension.VALUES::get)
                .toList();
    }
}
