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
 * Adapts presets to the design under test. A <i>preset</i> is a named machine configuration with a set of operations.
 * The preset's <i>bounds</i> are the machine's sizes, such as the number of pages, of tag values and of data values.
 *
 * <p>Most presets have pages of one granule (the 16 bytes that share a tag), and only the tags 0 and 1. That is enough
 * for the <i>reference</i>, pagetwin's own design, which only copies tags. Another design may pack or compress tags, so
 * it is also tested with all 16 tag values and with several granules.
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
     * The presets that apply to the design, which means that the design supports their features and sizes.
     *
     * @throws BadInput if no preset applies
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
        // CPU models differ only in how they treat contpte. runsOnAnyCpu() is true for a preset that has contpte and
        // leaves the CPU model open. Such a preset is run once for each of the design's CPU models.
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

    /** One line for each reason to skip presets. The line names the first two presets that are skipped for it. */
    private static List<String> skipLines(List<Preset> presets, Design design) {
        List<String> lines = new ArrayList<>();
        skippedByReason(presets, design)
                .forEach((reason, names) -> lines.add("SKIP " + Phrases.first(2, names) + ": " + reason));
        return lines;
    }

    /**
     * The variants of a preset among which random runs choose. There is only one variant if the design is the
     * reference, or if the preset is large or has no tags. Otherwise there are four:
     *
     * <ol>
     *   <li>All 16 tag values, and a few granules per page. This tests the order of the tags within a page.
     *   <li>The preset's own tag values. They are few, so two pages often have equal tags.
     *   <li>All 16 tag values, and the preset's own number of granules. That is usually one, so a page has one tag
     *       throughout.
     *   <li>Pages of the real size. This tests how the design packs or compresses tags.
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

    /**
     * Returns the presets, with added copies for other CPU models. A preset that has contpte and leaves the CPU model
     * open is followed by one copy for each of the design's other models.
     */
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
     * Returns a larger variant of the preset, which has every operation and all tag values. It has one more process.
     * Its memory, its address spaces and each swap device have room for one more large folio. Its shmem file has twice
     * as many pages.
     */
    public static Preset widened(Preset preset) {
        Bounds bounds =
                withAllTags(preset, /* minGranules= */ 1, /* minData= */ 2).bounds();
        int folioPages = 1 << bounds.order();
        // The bounds count the shmem file's pages (offsets), the processes (mms) and the virtual pages (vas).
        Bounds wider = bounds.withOffsets(2 * bounds.offsets())
                .withPages(bounds.pages() + folioPages)
                .withSizes(
                        Math.min(Bounds.MAX_MMS, bounds.mms() + 1),
                        bounds.vas() + folioPages,
                        bounds.slots() + bounds.devices() * folioPages);
        // Enable all optional groups of operations, and disable no single operation.
        return new Preset(preset.name(), preset.theme(), wider, /* paths= */ Preset.MORE, /* frozen= */ Set.of());
    }

    /**
     * The variant of a preset for an exhaustive search. In a typical preset, a program stores tag 0 or 1 to the only
     * granule of a page. In the variant, a page has several granules, and a program stores tag 0 or 15 to the last
     * granule. That tests all four bits of a tag. There are still only two values to store, so the variant has no more
     * states than the preset.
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
