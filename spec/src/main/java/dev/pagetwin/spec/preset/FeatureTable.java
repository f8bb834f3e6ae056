package dev.pagetwin.spec.preset;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Parses {@code features.txt}, which says what a preset needs in order to test each feature. The file has a section for
 * each feature. What several features share is in a section called a part, such as {@code LARGE} for large folios.
 */
final class FeatureTable {
    static final String FILE = "features.txt";

    private static final Pattern SPACES = Pattern.compile(" +");

    private final Map<String, Feature> features = new LinkedHashMap<>();
    private final List<FeatureRule> rules = new ArrayList<>();
    private final Map<Set<String>, String> conflicts = new HashMap<>();
    private final List<List<String>> triples = new ArrayList<>();

    // These three are used only during parsing.
    private String currentSection = PresetGenerator.BASE;
    private final Set<String> definedSections = new HashSet<>(Set.of(PresetGenerator.MANY));
    private final Set<String> mentionedSections = new TreeSet<>();

    private FeatureTable() {}

    /** @throws IllegalArgumentException if a line is malformed, or names something that does not exist */
    static FeatureTable parse(String text) {
        FeatureTable table = new FeatureTable();
        TableText.forEachLine(FILE, text, table::parseLine);
        Set<String> unknown = new TreeSet<>(table.mentionedSections);
        unknown.removeAll(table.definedSections);
        if (!unknown.isEmpty()) {
            throw new IllegalArgumentException(FILE + ": unknown feature or part " + String.join(", ", unknown));
        }
        return table;
    }

    private void parseLine(String line) {
        String[] keyAndRest = SPACES.split(line.strip(), 2);
        String key = keyAndRest[0];
        String rest = keyAndRest[1];
        switch (key) {
            case "part" -> beginSection(rest);
            case "feature" -> beginFeature(rest);
            case "needs" -> setNeeds(rest);
            case "never" -> addConflicts(rest);
            case "triples" -> addTriples(rest);
            default -> addRule(FeatureRule.parse(currentSection, key, rest));
        }
    }

    private void beginSection(String name) {
        currentSection = name;
        definedSections.add(name);
    }

    /** Parses {@code NAME description}. */
    private void beginFeature(String text) {
        String[] nameAndAbout = SPACES.split(text, 2);
        String name = nameAndAbout[0];
        beginSection(name);
        features.put(name, new Feature(name, nameAndAbout[1], /* needs= */ ""));
    }

    /** Records the prose that says what the current feature needs. Does nothing for a part. */
    private void setNeeds(String needs) {
        features.computeIfPresent(currentSection, (name, feature) -> new Feature(name, feature.about(), needs));
    }

    /** Parses {@code A, B: reason}, the features that cannot be combined with the current one. */
    private void addConflicts(String text) {
        String[] othersAndReason = text.split(": ", 2);
        for (String other : othersAndReason[0].split(", ")) {
            mentionedSections.add(other);
            conflicts.put(Set.of(currentSection, other), othersAndReason[1]);
        }
    }

    /** Parses {@code a+b+c, d+e+f}. */
    private void addTriples(String text) {
        for (String triple : text.split(", ")) {
            List<String> names = List.of(triple.split("\\+"));
            mentionedSections.addAll(names);
            triples.add(names);
        }
    }

    private void addRule(FeatureRule rule) {
        mentionedSections.addAll(rule.mentionedSections());
        rules.add(rule);
    }

    List<Feature> features() {
        return List.copyOf(features.values());
    }

    List<List<String>> triples() {
        return List.copyOf(triples);
    }

    @Nullable
    String conflict(String first, String second) {
        return conflicts.get(Set.of(first, second));
    }

    /** The caller has checked that the features exist. */
    Preset generate(List<String> names) {
        return new PresetGenerator(rules).generate(names);
    }
}
