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
 * One property in which start states differ, such as {@code backing} (anonymous, shared, private...) or {@code folio}
 * (small, mthp, pmd...). A {@link StartState} has one {@link Value} of each dimension. Each dimension is a section of
 * the resource {@code dimensions.txt}, whose header describes the format.
 *
 * @param describesPage whether it describes the page itself, so that triples of such values are tested, and not only
 *     pairs
 * @param rare whether its non-default values are slow or weaken the checks, and so are used only to cover a pair
 * @param values the default first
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
     * @param settings arguments of setup and mmap, such as {@code order=CONT}
     * @param needs conditions on other dimensions, such as {@code place!=swap}
     * @param steps the calls that set up the value, after the mmap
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

        /** Whether the specification does not judge the reads of a state with this value. */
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
     * An item of a value's {@code needs}, {@code steps} or {@code shows}, with a guard. The item applies only to states
     * that satisfy all conditions of the guard.
     */
    public record Guarded<T>(List<String> guard, T item) {}

    /**
     * The condition that a dimension has one of some values.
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
                // The first word is the dimension's name, and the others are values.
                String[] words = text.split("!?=|,");
                // Each value has a bit of its own, so the sum is the union of the bits.
                long mask = Stream.of(words)
                        .skip(1)
                        .mapToLong(name -> is(value(words[0] + "=" + name)).mask)
                        .sum();
                return new Condition(ALL.indexOf(named(words[0])), text.contains("!=") ? ~mask : mask);
            });
        }

        Condition negated() {
            return new Condition(dimension, ~mask);
        }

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
     * The inverse of {@link Value#toString}.
     *
     * @throws IllegalArgumentException with what was found and what was expected
     */
    public static Value value(String text) {
        String[] parts = text.split("=", 2);
        return find(named(parts[0]).values, Value::name, parts[parts.length - 1], text);
    }

    static Dimension named(String name) {
        return find(ALL, Dimension::name, name, name);
    }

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
