package dev.pagetwin.checker.linux.state;

import dev.pagetwin.checker.common.host.Resource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One way in which start states differ: a section of {@code dimensions.txt}, which describes the format.
 *
 * @param ofPage whether it is about the page itself
 * @param rare whether its other values are used only where a pair needs them
 * @param values the default first
 */
public record Dimension(String name, boolean ofPage, boolean rare, List<Value> values) {
    /** In the order in which their steps are made. */
    public static final List<Dimension> ALL = parse(Resource.text(Dimension.class, "dimensions.txt"));

    public static final List<Value> VALUES =
            ALL.stream().flatMap(dimension -> dimension.values.stream()).toList();

    /**
     * One value of a dimension.
     *
     * @param id its index in {@link #VALUES}
     * @param dimension an index in {@link #ALL}
     * @param settings arguments of setup and mmap, such as {@code order=CONT}
     */
    public record Value(
            int id,
            int dimension,
            String name,
            String meaning,
            List<String> settings,
            List<Item> needs,
            List<Item> steps,
            List<Item> shows) {

        /** Whether the specification does not judge the reads of a state with this value. */
        public boolean unchecked() {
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

        /** Such as {@code folio=pmd}. */
        @Override
        public String toString() {
            return ALL.get(dimension).name + "=" + name;
        }
    }

    /** A need, step or claim, and the conditions under which it applies. */
    public record Item(List<String> guard, String text) {
        private static Item parse(String text) {
            String[] parts = text.split("[\\[\\]] *");
            return parts.length == 1 ? new Item(List.of(), text) : new Item(List.of(parts[1].split(" ")), parts[2]);
        }
    }

    /** A dimension has one of some values, given as a mask of their positions. */
    record Condition(int dimension, long mask) {
        private static final Map<String, Condition> PARSED = new ConcurrentHashMap<>();

        static Condition is(Value value) {
            return new Condition(value.dimension, 1L << position(value));
        }

        /** From {@code place=swap,mapped} or {@code place!=swap}. */
        static Condition parse(String text) {
            return PARSED.computeIfAbsent(text, any -> {
                String[] words = text.split("!?=|,");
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
            return (mask >> position(values.get(dimension)) & 1) != 0;
        }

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

    private static <T extends Record> T find(List<T> all, Function<T, String> nameOf, String name, String found) {
        return all.stream()
                .filter(one -> nameOf.apply(one).equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("found " + found + ", expected one of "
                        + all.stream().map(nameOf).collect(Collectors.joining(", "))));
    }

    private static List<Dimension> parse(String table) {
        List<Dimension> all = new ArrayList<>();
        List<Value> values = new ArrayList<>();
        for (String line : table.lines().filter(one -> !one.matches("(#.*)?")).toList()) {
            String[] halves = line.strip().split(": ", 2);
            List<String> words = List.of(halves[0].split(" "));
            List<String> rest = words.subList(1, words.size());
            if (!line.startsWith(" ")) {
                all.add(new Dimension(words.get(0), rest.contains("page"), rest.contains("rare"), new ArrayList<>()));
            } else if (!line.startsWith("    ")) {
                Value value = new Value(
                        values.size(),
                        all.size() - 1,
                        words.get(0),
                        halves.length > 1 ? halves[1] : "",
                        rest,
                        new ArrayList<>(),
                        new ArrayList<>(),
                        new ArrayList<>());
                values.add(value);
                all.get(value.dimension).values.add(value);
            } else {
                Value value = values.get(values.size() - 1);
                List<Item> items = switch (words.get(0)) {
                    case "needs" -> value.needs;
                    case "steps" -> value.steps;
                    case "shows" -> value.shows;
                    default ->
                        throw new IllegalArgumentException(
                                "dimensions.txt: found " + words.get(0) + ", expected needs, steps or shows");
                };
                Stream.of(String.join(" ", rest).split("; ")).map(Item::parse).forEach(items::add);
            }
        }
        return List.copyOf(all);
    }
}
