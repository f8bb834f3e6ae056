package dev.pagetwin.checker.linux.search.state;

import dev.pagetwin.checker.common.host.Resource;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One property of a {@link StartState}, such as {@code backing} or {@code folio}, from {@code dimensions.txt}.
 *
 * @param describesPage whether it is about the page itself, so that a {@link CoveringArray} covers triples
 * @param rare whether the non-default values are slow or weaken the checks
 * @param values the default first
 */
public record Dimension(String name, boolean describesPage, boolean rare, List<Value> values) {
    /** All dimensions, in the order in which a program sets up their values. */
    public static final List<Dimension> ALL = DimensionParser.parse(Resource.text(Dimension.class, "dimensions.txt"));

    /** The values of all dimensions, indexed by {@link Value#id}. */
    public static final List<Value> VALUES =
            ALL.stream().flatMap(dimension -> dimension.values.stream()).toList();

    /**
     * One value of a dimension, such as {@code backing=private}.
     *
     * @param settings arguments for the program's setup and mmap
     * @param needs conditions on other dimensions, such as {@code place!=swap}. All in an item must hold
     * @param steps the calls after the mmap that give the pages this value
     * @param shows what the kernel must then report about the pages, to confirm the steps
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

        /** The default has index 0. */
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

        @Override
        public String toString() {
            return ALL.get(dimensionIndex).name + "=" + name;
        }
    }

    /** An item that applies only in states that meet all conditions of {@code guard}, such as {@code folio=pmd}. */
    public record Guarded<T>(List<String> guard, T item) {}

    /** @throws IllegalArgumentException with what was found and what was expected */
    public static Value value(String text) {
        String[] parts = text.split("=", 2);
        String dimensionName = parts[0];
        String valueName = text.contains("=") ? parts[1] : text;
        return find(named(dimensionName).values, Value::name, valueName, text);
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
