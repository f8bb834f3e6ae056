package dev.pagetwin.checker.model.design;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.id.Cpu;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.preset.Preset;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Adapts presets to the design under test. A <i>design</i> is a scheme for managing memory tags. A <i>preset</i> is a
 * named machine configuration with a set of operations. Its <i>bounds</i> are the machine's sizes, such as the number
 * of pages, of tag values and of data values.
 *
 * <p>Most presets have pages of one granule (the 16 bytes that share a tag), and only the tags 0 and 1. That is enough
 * for the reference implementation, pagetwin's own design, which only copies tags. Another design may pack or compress
 * them, so it is also tested with all 16 tag values and with several granules.
 */
public final class DesignPresets {
    private static final int TAG_VALUES = 16;

    /** Enough granules to show a wrong order of tags, and few enough for a fast run. */
    private static final int GRANULES = 4;

    /** The granules of a real 4 KiB page. */
    private static final int GRANULES_4K = 256;

    private DesignPresets() {}

    /**
     * Returns the preset with the design's own settings for when tags are saved and zeroed. The reference
     * implementation supports every such setting, so its presets stay as they are.
     */
    public static Preset withProfileOfDesign(Preset preset, Design design) {
        // The "profile" holds those settings. design.profile() returns a profile as the design needs it.
        Bounds bounds = preset.bounds();
        return preset.withBounds(bounds.withProfile(design.profile(bounds.profile())));
    }

    /**
     * The presets that apply to the design: their machines have no feature or size that the design does not support.
     *
     * @throws BadInput if none does
     */
    public static List<Preset> supportedBy(List<Preset> presets, Design design) {
        List<Preset> supported =
                presets.stream().filter(preset -> appliesTo(preset, design)).toList();
        if (supported.isEmpty()) {
            throw new BadInput("design " + design.name() + ": no preset applies; "
                    + String.join("; ", skipLines(presets, design)));
        }
        return supported;
    }

    /**
     * Returns the notes for a report. There is one line for each reason to skip presets. Further lines name the CPU
     * variants, and say how many presets had to be adapted to the design.
     *
     * @throws BadInput if none of the presets applies to the design
     */
    public static List<String> notes(List<Preset> presets, Design design) {
        List<String> notes = skipLines(presets, design);
        long adaptedPresets = supportedBy(presets, design).stream()
                .filter(preset -> !withProfileOfDesign(preset, design).equals(preset))
                .count();
        // CPU models differ only for contpte. A preset "runs on any CPU" if it has contpte and has not chosen a model.
        // onEachCpu() repeats that preset for each model.
        if (design.cpus().size() > 1 && presets.stream().anyMatch(Preset::runsOnAnyCpu)) {
            String levels = design.cpus().equals(Cpu.ALL)
                    ? "at each level of break-before-make"
                    : "at break-before-make level 0, the strictest; the design never asks for the level";
            notes.add("contpte runs with and without hardware dirty management, " + levels);
        }
        if (adaptedPresets > 0) {
            notes.add(Phrases.count(adaptedPresets, "small model")
                    + " had to follow the design in when tags are saved and zeroed");
        }
        return notes;
    }

    /** The distinct reasons for which some of the presets do not apply to the design. */
    public static Set<String> skipReasons(List<Preset> presets, Design design) {
        return skippedByReason(presets, design).keySet();
    }

    private static boolean appliesTo(Preset preset, Design design) {
        return design.skipReason(preset.bounds()) == null;
    }

    /** The names of the presets that do not apply to the design, grouped by the reason. */
    private static Map<String, List<String>> skippedByReason(List<Preset> presets, Design design) {
        Map<String, List<String>> byReason = new TreeMap<>();
        for (Preset preset : presets) {
            String reason = design.skipReason(preset.bounds());
            if (reason != null) {
                byReason.computeIfAbsent(reason, key -> new ArrayList<>()).add(preset.name());
            }
        }
        return byReason;
    }

    /** One line for each reason to skip presets, which names the first of those presets. */
    private static List<String> skipLines(List<Preset> presets, Design design) {
        List<String> lines = new ArrayList<>();
        skippedByReason(presets, design)
                .forEach((reason, names) -> lines.add("SKIP " + Phrases.first(2, names) + ": " + reason));
        return lines;
    }

    /**
     * The variants of a preset among which random runs choose. For the reference, and for a preset that is large or has
     * no tags, there is only one. Otherwise there are four:
     *
     * <ol>
     *   <li>all tag values in a few granules, to test their order;
     *   <li>the preset as it is, whose few tag values make it likely that two pages have equal tags;
     *   <li>all tag values in the preset's own granules, usually one, so that a page has one tag throughout;
     *   <li>pages of the real size, to test how the design packs or compresses tags.
     * </ol>
     */
    public static List<Preset> forRandomRuns(Preset preset, Design design) {
        Preset adapted = withProfileOfDesign(preset, design);
        if (design == Designs.reference() || !preset.isTiny() || preset.bounds().tags() == 1) {
            return List.of(adapted);
        }
        // A "path" is a named group of operations that a preset enables. Pages of the real size also get the two groups
        // that store many tags at once.
        Set<String> paths = new HashSet<>(preset.paths());
        paths.addAll(Set.of("tag-range", "tag-heap"));
        Preset realPages = new Preset(
                preset.name(),
                preset.theme(),
                withAllTags(adapted, GRANULES_4K, /* minData= */ 2).bounds(),
                paths,
                preset.frozen());
        Preset severalGranules = withAllTags(adapted, GRANULES, /* minData= */ 2);
        Preset uniformPages = withAllTags(adapted, /* minGranules= */ 1, /* minData= */ 2);
        return List.of(severalGranules, adapted, uniformPages, realPages);
    }

    /** Returns each preset and, if the CPU model matters in it, a copy for each of the design's other CPU models. */
    public static List<Preset> onEachCpu(List<Preset> presets, Design design) {
        List<Preset> expanded = new ArrayList<>();
        for (Preset preset : presets) {
            expanded.add(preset);
            if (preset.runsOnAnyCpu()) {
                // The preset itself covers the first CPU model. onlyOn() returns a copy for another model.
                design.cpus().stream().skip(1).map(preset::onlyOn).forEach(expanded::add);
            }
        }
        return expanded;
    }

    /**
     * The preset with every operation, with all tag values, and with room for one more process and one more large
     * folio: in memory, in the address space and on each swap device. The shmem file gets twice as many pages.
     */
    public static Preset widened(Preset preset) {
        Bounds bounds =
                withAllTags(preset, /* minGranules= */ 1, /* minData= */ 2).bounds();
        int folioPages = 1 << bounds.order();
        Bounds wider = bounds.withOffsets(2 * bounds.offsets())
                .withPages(bounds.pages() + folioPages)
                .withSizes(
                        Math.min(Bounds.MAX_MMS, bounds.mms() + 1),
                        bounds.vas() + folioPages,
                        bounds.slots() + bounds.devices() * folioPages);
        return new Preset(preset.name(), preset.theme(), wider, /* paths= */ Preset.MORE, /* frozen= */ Set.of());
    }

    /**
     * The variant of a preset for an exhaustive search. The preset stores tag 0 or 1 to the single granule of a page.
     * The variant has several granules, and stores tag 0 or 15 to the last granule. It thus tests all four bits of a
     * tag, and still has no more states than the preset.
     */
    public static Preset forExhaustiveSearch(Preset preset, Design design) {
        Preset adapted = withProfileOfDesign(preset, design);
        boolean hasOneTagBitPerPage =
                preset.bounds().tags() == 2 && preset.bounds().granules() == 1;
        if (design == Designs.reference() || !hasOneTagBitPerPage) {
            return adapted;
        }
        // A "frozen" argument value is a value that no step may use. Freeze the tags 1 to 14, and all granules but the
        // last.
        Set<String> frozen = new HashSet<>(preset.frozen());
        for (OpKind kind : Ops.KINDS) {
            for (int tag = 1; tag < TAG_VALUES - 1; tag++) {
                frozen.add(kind.name() + " tag=" + tag);
            }
            for (int granule = 0; granule < GRANULES - 1; granule++) {
                frozen.add(kind.name() + " granule=" + granule);
            }
        }
        return new Preset(
                preset.name(),
                preset.theme(),
                withAllTags(adapted, GRANULES, /* minData= */ 1).bounds(),
                preset.paths(),
                frozen);
    }

    /** The preset with all 16 tag values, and with at least this many granules and data values. */
    private static Preset withAllTags(Preset preset, int minGranules, int minData) {
        Bounds bounds = preset.bounds();
        return preset.withBounds(new Bounds(
                bounds.mms(),
                bounds.vas(),
                bounds.pages(),
                bounds.slots(),
                Math.max(bounds.granules(), minGranules),
                TAG_VALUES,
                Math.max(bounds.data(), minData),
                bounds.profile(),
                bounds.offsets(),
                bounds.order(),
                bounds.devices(),
                bounds.cont(),
                bounds.regions()));
    }
}
