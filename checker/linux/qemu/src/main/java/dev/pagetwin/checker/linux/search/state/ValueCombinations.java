package dev.pagetwin.checker.linux.search.state;

import dev.pagetwin.checker.linux.search.state.Dimension.Value;
import java.util.List;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;

/**
 * Numbers the combinations that the tests must cover, for a BitSet: the pairs of values of any two dimensions, and the
 * triples of dimensions that describe the page itself.
 */
final class ValueCombinations {
    private static final int VALUE_COUNT = Dimension.VALUES.size();

    private ValueCombinations() {}

    static void forEachWith(Value value, List<Value> others, IntConsumer action) {
        for (Value second : others) {
            if (second.dimensionIndex() == value.dimensionIndex()) {
                continue;
            }
            // A pair is encoded as a triple that repeats its greater id: (3, 7) becomes (3, 7, 7).
            action.accept(encode(value.id(), second.id(), Math.max(value.id(), second.id())));
            if (!describesPage(value) || !describesPage(second)) {
                continue;
            }
            for (Value third : others) {
                // The third value must come from a later dimension than the second, or each triple would be visited
                // twice.
                if (third.dimensionIndex() > second.dimensionIndex()
                        && third.dimensionIndex() != value.dimensionIndex()
                        && describesPage(third)) {
                    action.accept(encode(value.id(), second.id(), third.id()));
                }
            }
        }
    }

    private static boolean describesPage(Value value) {
        return Dimension.ALL.get(value.dimensionIndex()).describesPage();
    }

    /** The sorted ids are the three digits of a number in base {@link #VALUE_COUNT}. */
    private static int encode(int a, int b, int c) {
        int smallest = Math.min(a, Math.min(b, c));
        int greatest = Math.max(a, Math.max(b, c));
        int middle = a + b + c - smallest - greatest;
        return (smallest * VALUE_COUNT + middle) * VALUE_COUNT + greatest;
    }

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
