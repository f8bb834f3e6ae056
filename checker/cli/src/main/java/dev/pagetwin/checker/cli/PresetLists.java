package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.model.design.PresetSelection;
import dev.pagetwin.spec.preset.Feature;
import dev.pagetwin.spec.preset.Features;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

final class PresetLists {
    private PresetLists() {}

    /** {@code names} is such as "swap,fork", or empty for one line on each feature. */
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

    /** The text has one entry for each family, but the JSON has one for each preset. */
    static Catalog families() {
        List<String> lines = List.of(
                "Generated from pagetwin list features, with names such as swap+fork:",
                family("pairs", "every compatible pair of features"),
                family("triples", "swap, tag-storage or contpte, with two of fork, mremap,"),
                "                mprotect, zap, migration and swapoff; and some others",
                family("core", "the pairs of those three with those six and with shmem"),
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
