package dev.pagetwin.checker.linux.search.state;

import dev.pagetwin.checker.common.host.Resource;
import java.util.ArrayList;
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

    /**
     * Parses {@code dimensions.txt}. The indentation says what a line is:
     *
     * <pre>{@code
     * folio page
     *   mthp order=2: a large folio of four pages
     *     steps [alignment=small-fallback] madvise.nohugepage
     * }</pre>
     *
     * <ul>
     *   <li>A line at the margin is a dimension: its name, and optionally the flags {@code page} and {@code rare}.
     *   <li>A line with two spaces is a value of that dimension: its name, its settings, a colon and its meaning.
     *   <li>A line with four spaces has a keyword and items for that value. {@code needs} lists conditions on other
     *       dimensions, {@code steps} the calls that build the value, and {@code shows} what the kernel should then
     *       report.
     * </ul>
     */
    private static final class DimensionParser {
        private static final String VALUE_INDENT = "  ";
        private static final String ITEM_INDENT = "    ";

        private final List<Dimension> dimensions = new ArrayList<>();
        private final List<Value> values = new ArrayList<>();

        private DimensionParser() {}

        /** @throws IllegalArgumentException if a line has an unknown keyword or call */
        static List<Dimension> parse(String text) {
            DimensionParser parser = new DimensionParser();
            for (String line : text.lines().toList()) {
                if (line.startsWith(ITEM_INDENT)) {
                    parser.addItems(line.strip());
                } else if (line.startsWith(VALUE_INDENT)) {
                    parser.addValue(line.strip());
                } else if (!line.isEmpty() && !line.startsWith("#")) {
                    parser.addDimension(line);
                }
            }
            return List.copyOf(parser.dimensions);
        }

        private void addDimension(String line) {
            List<String> words = words(line);
            boolean describesPage = words.contains("page");
            boolean rare = words.contains("rare");
            dimensions.add(new Dimension(words.get(0), describesPage, rare, /* values= */ new ArrayList<>()));
        }

        private void addValue(String line) {
            String[] headAndMeaning = line.split(": ", 2);
            List<String> words = words(headAndMeaning[0]);
            String meaning = headAndMeaning.length > 1 ? headAndMeaning[1] : "";
            int dimension = dimensions.size() - 1;
            Value value = new Value(
                    /* id= */ values.size(),
                    dimension,
                    /* name= */ words.get(0),
                    meaning,
                    /* settings= */ words.subList(1, words.size()),
                    /* needs= */ new ArrayList<>(),
                    /* steps= */ new ArrayList<>(),
                    /* shows= */ new ArrayList<>());
            values.add(value);
            dimensions.get(dimension).values().add(value);
        }

        /** Items are separated by semicolons, and each may begin with a guard in brackets. */
        private void addItems(String line) {
            String[] keywordAndItems = line.split(" ", 2);
            for (String item : keywordAndItems[1].split("; ")) {
                // Without a guard, guardEnd is -1, and the item's text starts at index 0.
                int guardEnd = item.indexOf(']');
                List<String> guard = guardEnd < 0 ? List.of() : words(item.substring(1, guardEnd));
                addItem(keywordAndItems[0], guard, item.substring(guardEnd + 1).strip());
            }
        }

        private void addItem(String keyword, List<String> guard, String text) {
            Value value = values.getLast();
            switch (keyword) {
                case "needs" -> value.needs().add(new Guarded<>(guard, words(text)));
                case "steps" -> value.steps().add(new Guarded<>(guard, BuildStep.parse(text)));
                case "shows" -> {
                    for (String word : words(text)) {
                        value.shows().add(new Guarded<>(guard, PageClaim.parse(word)));
                    }
                }
                default ->
                    throw new IllegalArgumentException(
                            "dimensions.txt: found " + keyword + ", expected needs, steps or shows");
            }
        }

        private static List<String> words(String text) {
            return List.of(text.split(" "));
        }
    }
}
