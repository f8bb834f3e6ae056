package dev.pagetwin.checker.linux.state;

import dev.pagetwin.checker.linux.state.Dimension.Value;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Builds {@link StartStates#covering} greedily. Each state starts from a combination that is not covered yet, and each
 * further dimension takes the value that covers the most others. A pair is a triple whose last two values are equal.
 */
final class CoveringArray {
    private static final int COUNT = Dimension.VALUES.size();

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
        return Stream.concat(Stream.ofNullable(complete.apply(List.of())), dice.shuffled(states).stream())
                .distinct()
                .toList();
    }

    /** An unchecked state is a weak test of its other values, so it covers only what needs it. */
    private @Nullable StartState stateWith(List<Value> chosen) {
        StartState plainest = complete.apply(chosen);
        if (plainest == null) {
            return null;
        }
        boolean unchecked = plainest.values().stream().anyMatch(Value::unchecked);
        IntPredicate counts = combination -> uncovered.get(combination)
                && (!unchecked || values(combination).stream().anyMatch(Value::unchecked));
        for (Dimension dimension : dice.shuffled(Dimension.ALL)) {
            if (Collections.disjoint(chosen, dimension.values())) {
                choose(dimension, chosen, counts);
            }
        }
        chosen.forEach(value ->
                combinations(value, chosen, one -> uncovered.set(one, uncovered.get(one) && !counts.test(one))));
        return complete.apply(chosen);
    }

    /** Where nothing is gained the default mostly stays, since unusual values mask each other. */
    private void choose(Dimension dimension, List<Value> chosen, IntPredicate counts) {
        List<Value> candidates = !dimension.rare() && dice.oneIn(3)
                ? dice.shuffled(dimension.values())
                : new ArrayList<>(dimension.values());
        int[] gains = new int[COUNT];
        candidates.forEach(value -> combinations(value, chosen, one -> gains[value.id()] += counts.test(one) ? 1 : 0));
        candidates.sort(Comparator.comparing(Value::unchecked).thenComparingInt(value -> -gains[value.id()]));
        for (Value value : candidates) {
            chosen.add(value);
            if (complete.apply(chosen) != null) {
                return;
            }
            chosen.remove(value);
        }
    }

    /** The pairs and triples that a value forms with others. */
    private static void combinations(Value value, List<Value> others, IntConsumer each) {
        for (Value second : others) {
            if (second.dimension() == value.dimension()) {
                continue;
            }
            each.accept(number(value.id(), second.id(), Math.max(value.id(), second.id())));
            for (Value third : ofPage(value) && ofPage(second) ? others : List.<Value>of()) {
                if (third.dimension() > second.dimension() && third.dimension() != value.dimension() && ofPage(third)) {
                    each.accept(number(value.id(), second.id(), third.id()));
                }
            }
        }
    }

    private static boolean ofPage(Value value) {
        return Dimension.ALL.get(value.dimension()).ofPage();
    }

    private static int number(int a, int b, int c) {
        int least = Math.min(a, Math.min(b, c));
        int greatest = Math.max(a, Math.max(b, c));
        return (least * COUNT + a + b + c - least - greatest) * COUNT + greatest;
    }

    private static List<Value> values(int number) {
        return IntStream.of(number / COUNT / COUNT, number / COUNT % COUNT, number % COUNT)
                .distinct()
                .mapToObj(Dimension.VALUES::get)
                .toList();
    }
}
