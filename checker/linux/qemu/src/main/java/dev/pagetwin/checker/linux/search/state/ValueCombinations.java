package dev.pagetwin.checker.linux.search.state;

import dev.pagetwin.checker.linux.search.state.Dimension.Value;
import java.util.List;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;

/**
 * Numbers the combinations of values that the tests must cover, so that a {@link CoveringArray} can keep a set of them
 * in a BitSet. A {@link Dimension} is a property of a test's pages, and a value is one choice for it, such as {@code
 * folio=pmd}. A <em>combination</em> is one of these:
 *
 * <ul>
 *   <li>a pair of values of any two dimensions;
 *   <li>a triple of values of three dimensions that all describe the page itself, and not its surroundings.
 * </ul>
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

    /** Whether a value's dimension describes the page itself, so that its triples are covered too. */
    private static boolean describesPage(Value value) {
        return Dimension.ALL.get(value.dimensionIndex()).describesPage();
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
