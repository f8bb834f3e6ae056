package dev.pagetwin.checker.linux.search.state;

import dev.pagetwin.checker.common.host.Resource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One property of the pages with which a kernel test begins, such as {@code backing} (anonymous, shared, private...) or
 * {@code folio} (small, mthp, pmd...). A {@link StartState} describes these pages by one {@link Value} of each
 * dimension. The dimensions are read from the resource {@code dimensions.txt}.
 *
 * @param describesPage whether the dimension is about the page itself. The search tests all triples of values of such
 *     dimensions, but only all pairs of the others
 * @param rare whether the non-default values are slow or weaken the checks. The search then uses them only where it
 *     needs them to test a pair
 * @param values the possible values, with the default first
 */
public record Dimension(String name, boolean describesPage, boolean rare, List<Value> values) {
    /** All dimensions, in the order in which a program sets up their values. */
    public static final List<Dimension> ALL = DimensionParser.parse(Resource.text(Dimension.class, "dimensions.txt"));

    /** The values of all dimensions, indexed by {@link Value#id}. */
    public static final List<Value> VALUES =
            ALL.stream().flatMap(dimension -> dimension.values.stream()).toList();

    /**
     * One value of a dimension.
     *
     * @param id its index in {@link #VALUES}
     * @param dimension an index in {@link #ALL}
     * @param meaning a description for the user
     * @param settings arguments for the test program's first two calls, setup and mmap, such as {@code order=2}
     * @param needs the conditions that other dimensions must meet, such as {@code place!=swap}
     * @param steps the calls after the mmap that bring the pages into this condition
     * @param shows what the kernel should then report about the pages
     */
    public record Value(
            int id,
            int dimension,
            String name,
            String meaning,
            List<String> settings,
            List<Guarded<List<String>>> needs,
            List<Guarded<BuildStep>> steps,
            List<Guarded<PageClaim>> shows) {

        /** Whether this value turns off the check of what the program reads against the specification. */
        public boolean makesReadsUnchecked() {
            return settings.contains("unchecked=yes");
        }

        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Value value && id == value.id;
        }

        @Override
        public int hashCode() {
            return id;
        }

        /** Returns a text such as {@code folio=pmd}. */
        @Override
        public String toString() {
            return ALL.get(dimension).name + "=" + name;
        }
    }

    /**
     * An item of a value's {@code needs}, {@code steps} or {@code shows} that applies only in some states. The
     * {@code guard} lists the conditions that such a state must all meet, such as {@code folio=pmd}. It may be empty.
     */
    public record Guarded<T>(List<String> guard, T item) {}

    /**
     * The condition that a dimension has any of the listed values.
     *
     * @param dimension an index in {@link #ALL}
     * @param mask bit n is set if the dimension's n-th value satisfies the condition
     */
    record Condition(int dimension, long mask) {
        private static final Map<String, Condition> PARSED = new ConcurrentHashMap<>();

        /** The condition that the value's dimension has exactly this value. */
        static Condition is(Value value) {
            return new Condition(value.dimension, 1L << position(value));
        }

        /** Parses {@code place=swap,mapped} or {@code place!=swap}. */
        static Condition parse(String text) {
            return PARSED.computeIfAbsent(text, unused -> {
                // "place!=swap,mapped" splits into "place", "swap" and "mapped".
                String[] words = text.split("!?=|,");
                String dimensionName = words[0];
                // Each value has a bit of its own, so the sum is the union of the bits.
                long mask = Stream.of(words)
                        .skip(1)
                        .map(valueName -> value(dimensionName + "=" + valueName))
                        .mapToLong(listed -> is(listed).mask)
                        .sum();
                return new Condition(ALL.indexOf(named(dimensionName)), text.contains("!=") ? ~mask : mask);
            });
        }

        Condition negated() {
            return new Condition(dimension, ~mask);
        }

        /** Whether the condition holds in a state, given as one value for each dimension. */
        boolean holdsIn(List<Value> values) {
            long bitOfValue = 1L << position(values.get(dimension));
            return (mask & bitOfValue) != 0;
        }

        /** Returns the index of a value within its dimension. */
        private static int position(Value value) {
            return value.id - ALL.get(value.dimension).values.get(0).id;
        }
    }

    /**
     * Parses a text such as {@code folio=pmd}.
     *
     * @throws IllegalArgumentException with what was found and what was expected
     */
    public static Value value(String text) {
        String[] parts = text.split("=", 2);
        // If the text has no "=", both names are the whole text.
        String dimensionName = parts[0];
        String valueName = parts[parts.length - 1];
        return find(named(dimensionName).values, Value::name, valueName, text);
    }

    static Dimension named(String name) {
        return find(ALL, Dimension::name, name, name);
    }

    /** Returns the choice with this name. If there is none, throws with a message that quotes {@code input}. */
    private static <T extends Record> T find(List<T> choices, Function<T, String> nameOf, String name, String input) {
        for (T choice : choices) {
            if (nameOf.apply(choice).equals(name)) {
                return choice;
            }
        }
        String names = choices.stream().map(nameOf).collect(Collectors.joining(", "));
        throw new IllegalArgumentException("found " + input + ", expected one of " + names);
    }
}
