package dev.pagetwin.checker.linux.search.state;

import dev.pagetwin.checker.common.host.Resource;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One property of the pages with which a kernel test begins, such as {@code backing} (anonymous, shared, private...) or
 * {@code folio} (small, mthp, pmd...). A {@link StartState} describes these pages by one {@link Value} of each
 * dimension. The dimensions are read from the resource {@code dimensions.txt}.
 *
 * @param describesPage whether the dimension is about the page itself, as {@code backing} is, and not about its
 *     surroundings. A {@link CoveringArray} covers triples of values of such dimensions, and not only pairs
 * @param rare whether the non-default values are slow or weaken the checks. A {@link CoveringArray} then uses them only
 *     where they cover a further pair
 * @param values the possible values, with the default first
 */
public record Dimension(String name, boolean describesPage, boolean rare, List<Value> values) {
    /** All dimensions, in the order in which a program sets up their values. */
    public static final List<Dimension> ALL = DimensionParser.parse(Resource.text(Dimension.class, "dimensions.txt"));

    /** The values of all dimensions, indexed by {@link Value#id}. */
    public static final List<Value> VALUES =
            ALL.stream().flatMap(dimension -> dimension.values.stream()).toList();

    /**
     * One value of a dimension. For example, {@code dimensions.txt} defines {@code backing=private} by these lines:
     *
     * <pre>{@code
     * private map=private: a private mapping of the file
     *   shows [ptes!=absent contents!=zero] anon
     * }</pre>
     *
     * <p>The first line has the name, the settings and the meaning. Each further line begins with {@code needs},
     * {@code steps} or {@code shows}, and adds to the list of that name. The part in brackets is a {@link Guarded
     * guard}.
     *
     * @param id its index in {@link #VALUES}
     * @param dimensionIndex the index of its dimension in {@link #ALL}
     * @param meaning a description for the user
     * @param settings arguments for the test program's first two calls, setup and mmap
     * @param needs what the value requires of other dimensions. Each item is a list of conditions that must all hold,
     *     such as {@code place!=swap} and {@code tags=none}
     * @param steps the calls after the mmap that give the pages this value
     * @param shows what the kernel must then report about the pages, which confirms that the steps have worked
     */
    public record Value(
            int id,
            int dimensionIndex,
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

        /** Returns the index of this value within its dimension. The default has index 0. */
        int indexInDimension() {
            Value defaultValue = ALL.get(dimensionIndex).values.get(0);
            return id - defaultValue.id;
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
            return ALL.get(dimensionIndex).name + "=" + name;
        }
    }

    /**
     * An item of a value's {@code needs}, {@code steps} or {@code shows} that applies only in some states. The
     * {@code guard} lists the conditions that such a state must all meet, such as {@code folio=pmd}. It may be empty.
     */
    public record Guarded<T>(List<String> guard, T item) {}

    /**
     * Parses a text such as {@code folio=pmd}.
     *
     * @throws IllegalArgumentException with what was found and what was expected
     */
    public static Value value(String text) {
        String[] parts = text.split("=", 2);
        String dimensionName = parts[0];
        String valueName = text.contains("=") ? parts[1] : text;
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
