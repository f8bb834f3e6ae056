package dev.pagetwin.spec.preset;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Generates the {@link Preset} for a combination of features, by merging the {@link FeatureRule}s of the sections of
 * {@code features.txt} that they include.
 */
final class PresetGenerator {
    /** The section that every preset includes. */
    static final String BASE = "BASE";

    /** A section without lines, for use in conditions. Presets of three or more features include it. */
    static final String MANY = "MANY";

    private final List<FeatureRule> rules;

    PresetGenerator(List<FeatureRule> rules) {
        this.rules = rules;
    }

    /** The caller has checked that the features exist. */
    Preset generate(List<String> features) {
        Set<String> sections = includedSections(features);
        Bounds bounds = bounds(items("size", sections), profile(items("set", sections)));

        // An "off" item is a whole operation, such as "munmap", or only some argument values, such as "mmap len=2".
        List<String> offItems = items("off", sections);
        Set<String> wanted = new HashSet<>(items("on", sections));
        offItems.forEach(wanted::remove); // only the whole operations match

        // A Preset enables whole paths: the path "reclaim" stands for all operations reclaim.*. So first enable the
        // path of each wanted operation, and then disable the unwanted operations and argument values.
        Set<String> paths = optionalPathsOf(wanted);
        String name = String.join("+", features);
        String description = String.join(" with ", features);
        Preset wholePaths = new Preset(name, description, bounds, paths, Set.of());
        Set<String> disabled = unwantedOperations(wholePaths, wanted);
        for (String item : offItems) {
            boolean disablesOnlyValues =
                    wanted.contains(TableText.operation(item).name());
            if (disablesOnlyValues) {
                disabled.addAll(TableText.disabled(item, bounds));
            }
        }
        return new Preset(name, description, bounds, paths, Set.copyOf(disabled));
    }

    private Set<String> includedSections(List<String> features) {
        Set<String> sections = new HashSet<>(features);
        sections.add(BASE);
        if (features.size() > 2) {
            sections.add(MANY);
        }
        for (FeatureRule rule : rules) { // first the "uses" lines without an "if", since an "if" may test what they add
            if (rule.key().equals("uses") && rule.conditions().isEmpty() && rule.appliesTo(sections)) {
                sections.addAll(rule.items());
            }
        }
        sections.addAll(items("uses", sections)); // now also those with an "if"
        return sections;
    }

    private List<String> items(String key, Set<String> sections) {
        return rules.stream()
                .filter(rule -> rule.key().equals(key) && rule.appliesTo(sections))
                .flatMap(rule -> rule.items().stream())
                .toList();
    }

    private static Set<String> optionalPathsOf(Set<String> operations) {
        return operations.stream()
                .map(name -> TableText.operation(name).codePath())
                .filter(Preset.OPTIONAL_PATHS::contains)
                .collect(Collectors.toUnmodifiableSet());
    }

    private static Set<String> unwantedOperations(Preset preset, Set<String> wanted) {
        Set<String> unwanted = new HashSet<>();
        for (OpKind kind : Ops.KINDS) {
            if (preset.enablesPath(kind.codePath()) && !wanted.contains(kind.name())) {
                unwanted.add(kind.name());
            }
        }
        return unwanted;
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
        List<Region> regions = tagPages == 0 ? List.of() : List.of(regionWithOneBlock(pages, tagPages));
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

    private static Region regionWithOneBlock(int dataPages, int tagPages) {
        return new Region(
                /* memStart= */ 0,
                dataPages,
                /* tagStart= */ dataPages,
                tagPages,
                /* blockPages= */ tagPages,
                PresetTable.RATIO);
    }
}
