package dev.pagetwin.checker.linux.search.state;

import dev.pagetwin.checker.linux.search.state.Dimension.Value;
import java.util.List;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;

/**
 * Numbers the combinations of {@link Dimension.Value}s that a {@link CoveringArray} must cover, so that a set of them
 * fits into a BitSet. A combination is a pair of values of any two dimensions, or a triple of values of dimensions that
 * describe the page itself.
 */
final class ValueCombinations {
    private static final int VALUE_COUNT = Dimension.VALUES.size();

    private ValueCombinations() {}

    /**
     * Calls {@code action} with the encoded number of each pair and triple that {@code value} forms with {@code
     * others}.
     */
    static void forEachWith(Value value, List<Value> others, IntConsumer action) {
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

    /** Whether a value's dimension describes the page itself, so that its triples are covered too. */
    private static boolean describesPage(Value value) {
        return Dimension.ALL.get(value.dimension()).describesPage();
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
    static List<Value> decode(int number) {
        int smallest = number / VALUE_COUNT / VALUE_COUNT;
        int middle = number / VALUE_COUNT % VALUE_COUNT;
        int greatest = number % VALUE_COUNT;
        return IntStream.of(smallest, middle, greatest)
                .distinct()
                .mapToObj(Dimension.VALUES::get)
                .toList();
    }
}
