package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.Catalog.Property;
import dev.pagetwin.checker.cli.site.OpHelp;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.CexPrinter;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.PresetSelection;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.preset.Feature;
import dev.pagetwin.spec.preset.Features;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Builds the lists of {@code pagetwin list}. */
final class ModelCatalogs {
    private ModelCatalogs() {}

    static Catalog designs() {
        return Catalog.ofItems(
                Designs.ALL, design -> List.of(design.name(), Designs.descriptionOf(design)), DesignJson::of);
    }

    static Catalog presets(List<Preset> presets) {
        return Catalog.ofItems(presets, ModelCatalogs::describePreset, PresetEntryJson::of);
    }

    private static List<String> describePreset(Preset preset) {
        List<String> disabled = PresetEntryJson.disabledOperations(preset);
        return List.of(
                preset.name(),
                preset.description(),
                CexPrinter.formatBounds(preset.bounds()) + " "
                        + CexPrinter.formatProfile(preset.bounds().profile()),
                "enabled: " + String.join(", ", preset.operations()),
                "disabled: " + (disabled.isEmpty() ? "none" : String.join(", ", disabled)));
    }

    /** {@code names} is such as "swap,fork", or empty for one line on each feature. */
    static Catalog features(String names) {
        if (!names.isEmpty()) {
            List<String> wanted = PresetSelection.ofFeatures(/* optionName= */ "list features", names)
                    .features();
            return Catalog.ofItems(
                    Features.ALL.stream()
                            .filter(feature -> wanted.contains(feature.name()))
                            .toList(),
                    ModelCatalogs::inFull,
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
                family("wide", "small pairs and triples, widened: wide-2slots-zap+adi has two"),
                "                pages in swap, and wide-3mms-fork+zap three processes",
                "Hand-written:",
                family("tiny", "sizes and options that no feature has"),
                family("bulk", "fork, munmap and the like, on each range in every state"),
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
        presets.addAll(Presets.members(Preset.BULK));
        return new Catalog(lines, presets.stream().map(PresetEntryJson::of).toList());
    }

    private static String family(String name, String about) {
        return String.format(
                Locale.ROOT, "  %-8s %3d  %s", name, Presets.members(name).size(), about);
    }

    static Catalog bugs() {
        return Catalog.ofItems(SeededBugs.ALL, ModelCatalogs::describeBug, BugJson::of);
    }

    private static List<String> describeBug(SeededBug bug) {
        // shortest() is the length of the bug's committed counterexample, or 0 if it has none.
        String counterexample = bug.shortest() == 0 ? "no counterexample" : bug.shortest() + " steps";
        return List.of(
                bug.id(),
                bug.title(),
                "impact: " + bug.harm(),
                "breaks " + bug.property() + ", in " + bug.preset() + ", " + counterexample + "; " + bug.origin());
    }

    static Catalog invariants() {
        return Catalog.ofItems(Property.all(), Property::lines, Property::json);
    }

    /**
     * {@code bounds} determine the values shown for each argument.
     *
     * @throws BadInput if no operation has the word in its name
     */
    static Catalog ops(Bounds bounds, String word) {
        List<OpKind> kinds =
                Ops.KINDS.stream().filter(kind -> kind.name().contains(word)).toList();
        if (kinds.isEmpty()) {
            throw new BadInput("list ops: found '" + word + "', expected a part of an operation's name");
        }
        return Catalog.ofItems(kinds, kind -> OpHelp.lines(kind, bounds), kind -> OperationJson.of(kind, bounds));
    }

    private record DesignJson(String name, String sentence) {
        static DesignJson of(Design design) {
            return new DesignJson(design.name(), Designs.descriptionOf(design));
        }
    }

    /** @param shortest the number of steps in its committed counterexample, or 0 if it has none */
    private record BugJson(
            String id,
            String category,
            String sentence,
            String harm,
            String origin,
            String breaks,
            String preset,
            int shortest) {
        static BugJson of(SeededBug bug) {
            return new BugJson(
                    bug.id(),
                    bug.category(),
                    bug.title(),
                    bug.harm(),
                    bug.origin(),
                    bug.property(),
                    bug.preset(),
                    bug.shortest());
        }
    }

    /**
     * @param by who performs the operation
     * @param inAll the number of different combinations of its arguments, within the sizes of the model
     * @param arguments the number of values that each argument can have
     */
    private record OperationJson(String name, String meaning, String by, long inAll, Map<String, Integer> arguments) {
        static OperationJson of(OpKind kind, Bounds bounds) {
            Map<String, Integer> arguments = new LinkedHashMap<>();
            kind.args()
                    .forEach(arg -> arguments.put(arg.name(), arg.domain(bounds).size()));
            return new OperationJson(
                    kind.name(),
                    OpHelp.meaning(kind),
                    Output.lowerCaseName(kind.actor()),
                    kind.count(bounds),
                    arguments);
        }
    }
}
