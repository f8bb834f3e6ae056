package dev.pagetwin.spec.preset;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Parses {@code features.txt}, and generates a {@link Preset} (the sizes and enabled operations of a small model) for
 * any combination of its features. The file has a section for each <em>feature</em>, such as {@code swap}. What several
 * features share is in a section called a <em>part</em>, such as {@code LARGE} for large folios. A section is
 * <em>present</em> if the preset includes it.
 *
 * <p>Most lines are {@link Rule}s, which begin with a key: {@code uses} makes more sections present, {@code size} sets
 * sizes, {@code set} sets kernel options, and {@code on} and {@code off} enable and disable operations.
 */
final class FeatureTable {
    static final String FILE = "features.txt";

    /** The part that is always present. */
    private static final String BASE = "BASE";
    /** A part without lines, for use in conditions. It is present in presets of three or more features. */
    private static final String MANY = "MANY";

    private static final Pattern SPACES = Pattern.compile(" +");
    private static final Set<String> OPTIONS = Set.of("async", "slot-cache", "save-at-unmap", "scrub");
    private static final Set<String> SIZES =
            Set.of("mms", "vas", "pages", "slots", "tags", "data", "offsets", "order", "cont", "tag-pages");

    /**
     * A line such as {@code off mmap len!=1 if !LARGE}: a key, a list of items, and conditions that must all hold. A
     * condition is {@code A} (present), {@code !A} (absent) or {@code A|B}. The first is always the line's own section.
     */
    private record Rule(String key, List<String> items, List<String> conditions) {
        boolean appliesTo(Set<String> present) {
            return conditions.stream().allMatch(condition -> holds(condition, present));
        }

        private static boolean holds(String condition, Set<String> present) {
            if (condition.startsWith("!")) {
                return !present.contains(condition.substring(1));
            }
            return Stream.of(condition.split("\\|")).anyMatch(present::contains);
        }
    }

    private final Map<String, Feature> features = new LinkedHashMap<>();
    private final List<Rule> rules = new ArrayList<>();
    /** For each pair of features that cannot be combined, the reason. */
    private final Map<Set<String>, String> conflicts = new HashMap<>();

    private final Set<String> defined = new HashSet<>(Set.of(MANY)); // the names of all features and parts
    /** The names that lines refer to. Each must also be defined by a section. */
    private final Set<String> mentioned = new TreeSet<>();

    /** The combinations of three features that {@code triples} lines name. */
    private final List<List<String>> triples = new ArrayList<>();
    /** The feature or part whose lines are being parsed. */
    private String section = BASE;

    private FeatureTable() {}

    /** @throws IllegalArgumentException if a line is malformed, or names something that does not exist */
    static FeatureTable parse(String text) {
        FeatureTable table = new FeatureTable();
        TableText.forEachLine(FILE, text, table::add);
        table.mentioned.removeAll(table.defined);
        if (!table.mentioned.isEmpty()) {
            throw new IllegalArgumentException(
                    FILE + ": unknown feature or part " + String.join(", ", table.mentioned));
        }
        return table;
    }

    private void add(String line) {
        String[] words = SPACES.split(line.strip(), 2);
        switch (words[0]) {
            case "triples" -> { // triples a+b+c, d+e+f
                for (String triple : words[1].split(", ")) {
                    List<String> names = List.of(triple.split("\\+"));
                    mentioned.addAll(names);
                    triples.add(names);
                }
            }
            case "part" -> beginSection(words[1]);
            case "feature" -> {
                String[] nameAndAbout = SPACES.split(words[1], 2); // feature NAME description
                beginSection(nameAndAbout[0]);
                features.put(section, new Feature(section, nameAndAbout[1], /* needs= */ "")); // set by a later line
            }
            case "needs" -> features.computeIfPresent(section, (name, old) -> new Feature(name, old.about(), words[1]));
            case "never" -> {
                String[] othersAndReason = words[1].split(": ", 2); // never A, B: reason
                for (String other : othersAndReason[0].split(", ")) {
                    mentioned.add(other);
                    conflicts.put(Set.of(section, other), othersAndReason[1]);
                }
            }
            default -> addRule(words[0], words[1]);
        }
    }

    private void beginSection(String name) {
        section = name;
        defined.add(name);
    }

    private void addRule(String key, String text) {
        String[] itemsAndConditions = text.split(" +if ");
        List<String> items = List.of(itemsAndConditions[0].split(key.equals("size") ? " " : ", "));
        for (String item : items) {
            switch (key) {
                case "uses" -> mentioned.add(item);
                case "size" -> requireKnown(SIZES, item.split("=")[0], "bound");
                case "set" -> requireKnown(OPTIONS, item, "option");
                case "on", "off" -> TableText.operation(item); // throws if the item names no operation
                default ->
                    throw new IllegalArgumentException(
                            "found " + key + ", expected needs, uses, size, set, on, off or never");
            }
        }
        List<String> conditions = new ArrayList<>(List.of(section));
        if (itemsAndConditions.length > 1) {
            conditions.addAll(List.of(itemsAndConditions[1].split(" "))); // such as "A B|C !D", which mentions A to D
            mentioned.addAll(List.of(itemsAndConditions[1].replace("!", "").split("[ |]")));
        }
        rules.add(new Rule(key, items, conditions));
    }

    private static void requireKnown(Set<String> known, String name, String kind) {
        if (!known.contains(name)) {
            throw new IllegalArgumentException("unknown " + kind + " " + name);
        }
    }

    List<Feature> features() {
        return List.copyOf(features.values());
    }

    List<List<String>> triples() {
        return List.copyOf(triples);
    }

    /** Why two different features cannot both act on one page, or null if they can. */
    @Nullable
    String conflict(String first, String second) {
        return conflicts.get(Set.of(first, second));
    }

    /** Generates the preset that combines these features. The caller has checked that they exist. */
    Preset generate(List<String> names) {
        Set<String> present = withParts(names);
        Bounds bounds = bounds(items("size", present), profile(items("set", present)));
        List<String> off = items("off", present); // whole operations, or argument values such as "mmap len=2"
        Set<String> enabled = new HashSet<>(items("on", present));
        off.forEach(enabled::remove); // removes only the items that name a whole operation

        // A Preset enables whole paths: the path "reclaim" stands for all operations reclaim.*. So first enable the
        // path of each wanted operation, and then disable the unwanted operations and argument values.
        Set<String> paths = enabled.stream()
                .map(name -> TableText.operation(name).path())
                .filter(Preset.OPTIONAL_PATHS::contains) // the other paths need no enabling
                .collect(Collectors.toUnmodifiableSet());
        Preset unrestricted =
                new Preset(String.join("+", names), String.join(" with ", names), bounds, paths, Set.of());
        Set<String> disabled = new HashSet<>();
        for (OpKind kind : Ops.KINDS) {
            if (unrestricted.isOn(kind.path()) && !enabled.contains(kind.name())) {
                disabled.add(kind.name());
            }
        }
        for (String item : off) {
            if (enabled.contains(TableText.operation(item).name())) { // the item disables only some argument values
                disabled.addAll(TableText.disabled(item, bounds));
            }
        }
        return new Preset(unrestricted.name(), unrestricted.theme(), bounds, paths, Set.copyOf(disabled));
    }

    /** The sections that are present for these features. */
    private Set<String> withParts(List<String> names) {
        Set<String> present = new HashSet<>(names);
        present.add(BASE);
        if (names.size() > 2) {
            present.add(MANY);
        }
        for (Rule rule : rules) { // first the "uses" lines without an "if", since an "if" may test what they add
            if (rule.key().equals("uses") && rule.conditions().size() == 1 && rule.appliesTo(present)) {
                present.addAll(rule.items());
            }
        }
        present.addAll(items("uses", present)); // now also those with an "if"
        return present;
    }

    private List<String> items(String key, Set<String> present) {
        return rules.stream()
                .filter(rule -> rule.key().equals(key) && rule.appliesTo(present))
                .flatMap(rule -> rule.items().stream())
                .toList();
    }

    private static Profile profile(List<String> options) {
        return new Profile(
                options.contains("save-at-unmap") ? Profile.SaveAt.UNMAP : Profile.SaveAt.WRITEBACK,
                options.contains("slot-cache"),
                options.contains("async") ? Profile.Device.ASYNC : Profile.Device.SYNC,
                options.contains("scrub"));
    }

    /** Builds the bounds from items such as {@code vas=2}. If a bound is given twice, the larger value wins. */
    private static Bounds bounds(List<String> limits, Profile profile) {
        Map<String, Integer> size = new HashMap<>();
        for (String limit : limits) {
            String[] nameAndValue = limit.split("=");
            size.merge(nameAndValue[0], Integer.parseInt(nameAndValue[1]), Math::max);
        }
        int pages = size.getOrDefault("pages", 1);
        int tagPages = size.getOrDefault("tag-pages", 0); // frames of tag storage, which follow the data frames
        List<Region> regions =
                tagPages == 0 ? List.of() : List.of(new Region(0, pages, pages, tagPages, tagPages, PresetTable.RATIO));
        return new Bounds(
                size.getOrDefault("mms", 1),
                size.getOrDefault("vas", 1),
                pages + tagPages,
                size.getOrDefault("slots", 1),
                /* granules= */ 1,
                size.getOrDefault("tags", 1),
                size.getOrDefault("data", 1),
                profile,
                size.getOrDefault("offsets", 0),
                size.getOrDefault("order", 0),
                /* devices= */ 1,
                size.getOrDefault("cont", 0),
                regions);
    }
}
