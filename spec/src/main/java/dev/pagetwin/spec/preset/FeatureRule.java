package dev.pagetwin.spec.preset;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A line of {@code features.txt} that adds something to generated presets, such as {@code off mmap len!=1 if !LARGE}.
 * The file is divided into sections, and a preset includes some of them. A rule applies to a preset if the preset
 * includes the rule's section, and all conditions hold.
 *
 * @param section the section in which the line stands
 * @param key the first word: {@code uses} includes more sections, {@code size} sets sizes, {@code set} sets kernel
 *     options, and {@code on} and {@code off} enable and disable operations
 * @param items what follows the key, here {@code mmap len!=1}
 * @param conditions the words after {@code if}. Each is {@code A} (the preset includes section A), {@code !A} (it does
 *     not) or {@code A|B} (it includes either)
 */
record FeatureRule(String section, String key, List<String> items, List<String> conditions) {
    private static final Set<String> OPTIONS = Set.of("async", "slot-cache", "save-at-unmap", "scrub");
    private static final Set<String> SIZES =
            Set.of("mms", "vas", "pages", "slots", "tags", "data", "offsets", "order", "cont", "tag-pages");

    /** @throws IllegalArgumentException if the key or an item is unknown */
    static FeatureRule parse(String section, String key, String text) {
        String[] itemsAndConditions = text.split(" +if ");
        String separator = key.equals("size") ? " " : ", ";
        List<String> items = List.of(itemsAndConditions[0].split(separator));
        for (String item : items) {
            checkItem(key, item);
        }
        List<String> conditions = itemsAndConditions.length > 1 ? List.of(itemsAndConditions[1].split(" ")) : List.of();
        return new FeatureRule(section, key, items, conditions);
    }

    private static void checkItem(String key, String item) {
        switch (key) {
            case "uses" -> {} // the section may come later in the file, so FeatureTable checks it at the end
            case "size" -> requireKnown(SIZES, item.split("=")[0], "bound");
            case "set" -> requireKnown(OPTIONS, item, "option");
            case "on", "off" -> TableText.operation(item); // throws if the item names no operation
            default ->
                throw new IllegalArgumentException(
                        "found " + key + ", expected needs, uses, size, set, on, off or never");
        }
    }

    private static void requireKnown(Set<String> known, String name, String kind) {
        if (!known.contains(name)) {
            throw new IllegalArgumentException("unknown " + kind + " " + name);
        }
    }

    /** The sections to which the line refers. For {@code uses A if B|C !D}, these are A, B, C and D. */
    List<String> mentionedSections() {
        List<String> names = new ArrayList<>();
        if (key.equals("uses")) {
            names.addAll(items);
        }
        if (!conditions.isEmpty()) {
            String withoutNegations = String.join(" ", conditions).replace("!", "");
            names.addAll(List.of(withoutNegations.split("[ |]")));
        }
        return names;
    }

    boolean appliesTo(Set<String> included) {
        return included.contains(section) && conditions.stream().allMatch(condition -> holds(condition, included));
    }

    private static boolean holds(String condition, Set<String> included) {
        if (condition.startsWith("!")) {
            return !included.contains(condition.substring(1));
        }
        return Stream.of(condition.split("\\|")).anyMatch(included::contains);
    }
}
