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
 * Builds {@link StartStates#covering} greedily. Each state starts from a combination that is not covered yet, and each
 * further dimension takes the value that covers the most others. A pair is a triple whose last two values are equal.
 */
final class CoveringArray {
    private static final int COUNT = Dimension.VALUES.size();

    /** The values that make the halves of a state differ. */
    private static final Set<Value> HALVING = Dimension.VALUES.stream()
            .filter(value -> {
                StartState state = StartState.DEFAULT.with(List.of(value));
                return state.halvedValue() != null || state.usesLowerHalf();
            })
            .collect(Collectors.toSet());

    private final Function<List<Value>, @Nullable StartState> complete;
    private final BitSet uncovered = new BitSet();
    private final Dice dice;

    /** {@code complete} gives a valid state with some values, or null. */
    CoveringArray(Function<List<Value>, @Nullable StartState> complete, Dice dice) {
        this.dice = dice;
        this.complete = complete;
    }

    List<StartState> build() {
        Dimension.VALUES.forEach(value -> combinations(value, Dimension.VALUES, uncovered::set));
        List<StartState> states = new ArrayList<>();
        for (int combination : dice.shuffled(uncovered.stream().boxed().toList())) {
            StartState state = uncovered.get(combination) ? stateWith(new ArrayList<>(values(combination))) : null;
            if (state != null) {
                states.add(state);
            }
            uncovered.clear(combination);
        }
        Set<StartState> ordered = new LinkedHashSet<>();
        StartState plainest = complete.apply(List.of());
        if (plainest != null) {
            ordered.add(plainest);
        }

        // A budget seldom reaches the last states. Halved ones can wait, since the search also gets to them by varying
        // others.
        List<StartState> shuffled = dice.shuffled(states);
        shuffled.sort(Comparator.comparing(state -> state.halvedValue() != null));
        ordered.addAll(shuffled);
        return List.copyOf(ordered);
    }

    /** Extends some values to a state. An unchecked or halved state is a weak test, so it covers only what needs it. */
    private @Nullable StartState stateWith(List<Value> chosen) {
        StartState plainest = complete.apply(chosen);
        if (plainest == null) {
            return null;
        }
        boolean unchecked = plainest.values().stream().anyMatch(Value::unchecked);
        boolean halved = plainest.halvedValue() != null;
        IntPredicate counts = combination -> uncovered.get(combination)
                && (!unchecked || values(combination).stream().anyMatch(Value::unchecked))
                && (!halved || values(combination).stream().anyMatch(CoveringArray::halves));
        for (Dimension dimension : dice.shuffled(Dimension.ALL)) {
            if (Collections.disjoint(chosen, dimension.values())) {
                choose(dimension, chosen, counts);
            }
        }
        for (Value value : chosen) {
            combinations(value, chosen, combination -> {
                if (counts.test(combination)) {
                    uncovered.clear(combination);
                }
            });
        }
        return complete.apply(chosen);
    }

    /** Where nothing is gained the default mostly stays, since unusual values mask each other. */
    private void choose(Dimension dimension, List<Value> chosen, IntPredicate counts) {
        List<Value> candidates = !dimension.rare() && dice.oneIn(3)
                ? dice.shuffled(dimension.values())
                : new ArrayList<>(dimension.values());
        int[] gains = new int[COUNT];
        for (Value value : candidates) {
            combinations(value, chosen, combination -> {
                if (counts.test(combination)) {
                    gains[value.id()]++;
                }
            });
        }
        candidates.sort(Comparator.comparing(Value::unchecked)
                .thenComparing(CoveringArray::halves)
                .thenComparingInt(value -> -gains[value.id()]));
        for (Value value : candidates) {
            chosen.add(value);
            if (complete.apply(chosen) != null) {
                return;
            }
            chosen.remove(value);
        }
    }

    /** Passes on the number of each pair and triple that a value forms with others. */
    private static void combinations(Value value, List<Value> others, IntConsumer action) {
        for (Value second : others) {
            if (second.dimension() == value.dimension()) {
                continue;
            }
            action.accept(number(value.id(), second.id(), Math.max(value.id(), second.id())));
            if (!ofPage(value) || !ofPage(second)) {
                continue;
            }
            for (Value third : others) {
                if (third.dimension() > second.dimension() && third.dimension() != value.dimension() && ofPage(third)) {
                    action.accept(number(value.id(), second.id(), third.id()));
                }
            }
        }
    }

    private static boolean halves(Value value) {
        return HALVING.contains(value);
    }

    private static boolean ofPage(Value value) {
        return Dimension.ALL.get(value.dimension()).ofPage();
    }

    /**
     * Numbers a combination: the ids of its values, in ascending order, are three digits to the base {@link #COUNT}.
     */
    private static int number(int a, int b, int c) {
        int min = Math.min(a, Math.min(b, c));
        int greatest = Math.max(a, Math.max(b, c));
        int middle = a + b + c - min - greatest;
        return (min * COUNT + middle) * COUNT + greatest;
    }

    /** The inverse of {@link #number}. */
    private static List<Value> values(int number) {
        return IntStream.of(number / COUNT / COUNT, number / COUNT % COUNT, number % COUNT)
                .distinct()
                .mapToObj(Dimension.VALUES::get)
                .toList();
    }
}
