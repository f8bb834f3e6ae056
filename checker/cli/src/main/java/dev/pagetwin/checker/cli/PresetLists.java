package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.model.design.PresetSelection;
import dev.pagetwin.spec.preset.Feature;
import dev.pagetwin.spec.preset.Features;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Builds the output of {@code pagetwin list features} and {@code pagetwin list presets}.
 *
 * <p>A <em>feature</em> is a part of memory management that a search can switch on, such as swapoff. A <em>preset</em>
 * is a size of the model with a set of enabled operations. Some presets are written by hand. The others are generated
 * from features, such as {@code swap+fork}. A <em>family</em> is a named group of presets.
 */
final class PresetLists {
    private PresetLists() {}

    /**
     * Describes the named features in full, or all features in one line each if no name is given. For JSON, each
     * {@link Feature} record is printed as it is.
     *
     * @param names such as "swap,fork", or empty
     */
    static Catalog features(String names) {
        if (!names.isEmpty()) {
            List<String> wanted = PresetSelection.ofFeatures(/* optionName= */ "list features", names)
                    .features();
            return Catalog.ofItems(
                    Features.ALL.stream()
                            .filter(feature -> wanted.contains(feature.name()))
                            .toList(),
                    PresetLists::inFull,
                    /* json= */ feature -> feature);
        }
        return Catalog.ofItems(
                Features.ALL,
                feature -> List.of(String.format(Locale.ROOT, "%-12s %s", feature.name(), feature.about())),
                /* json= */ feature -> feature);
    }

    /** A feature's name, description and needs, and a sentence on each feature that it cannot be combined with. */
    private static List<String> inFull(Feature feature) {
        List<String> lines = new ArrayList<>(List.of(feature.name(), feature.about(), "needs " + feature.needs()));
        for (String other : Features.NAMES) {
            String conflict = Features.conflict(List.of(feature.name(), other));
            if (conflict != null) {
                lines.add(conflict);
            }
        }
        return lines;
    }

    /** An overview of the families. The text has one entry for each family, but the JSON has one for each preset. */
    static Catalog families() {
        List<String> lines = List.of(
                "Generated from pagetwin list features, with names such as swap+fork:",
                // Each call of family() gives a line with the family's name, its number of presets, and this text.
                family("pairs", "every compatible pair of features"),
                family("triples", "swap, tag-storage or contpte, with two of fork, mremap,"),
                "                mprotect, zap, migration and swapoff; and some others",
                // "Those three" and "those six" are the features that the entry for triples names.
                family("core", "the pairs of those three with those six and with shmem"),
                // Here a "twin" is a slightly larger variant of another preset.
                family("wide", "twins of small pairs and triples: wide-2slots-zap+adi has two"),
                "                pages in swap, and wide-3mms-fork+zap three processes",
                "Hand-written:",
                family("tiny", "sizes and options that no feature has"),
                family("small", "many operations at once, with most bounds at two"),
                family("medium", "more processes, pages and slots, for random tests"),
                family("large", "shared pages on an asynchronous device"),
                family("real", "pages of 256 granules"),
                "",
                "By default, explore runs pairs, triples and tiny. check runs the hand-written",
                "presets, the triples, and the pairs with swap, tag-storage, contpte or fork.",
                "pagetwin list presets NAME shows a preset or a family in full.");
        // "core" is not added, since its presets are among the pairs.
        List<Preset> presets = new ArrayList<>(Presets.presetOrFamily("pairs"));
        presets.addAll(Presets.presetOrFamily("triples"));
        presets.addAll(Presets.presetOrFamily("wide"));
        presets.addAll(Presets.HAND_WRITTEN);
        return new Catalog(lines, presets.stream().map(PresetEntryJson::of).toList());
    }

    private static String family(String name, String about) {
        return String.format(
                Locale.ROOT, "  %-8s %3d  %s", name, Presets.members(name).size(), about);
    }
}
