package dev.pagetwin.checker.model.design;

import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.preset.Preset;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Makes variants of a preset that test more than the preset itself. A <i>preset</i> is a named machine configuration.
 * It has <i>bounds</i> (sizes, such as the number of pages), and enables some groups of operations, such as "reclaim".
 * {@link Preset} calls these groups <i>paths</i>.
 *
 * <p>Most presets have pages of one granule (the 16 bytes that share a tag), and only the tags 0 and 1. That is enough
 * for the <i>reference</i>, pagetwin's own design, which only copies tags. Another design may pack or compress tags, so
 * it is also tested with all 16 tag values and with several granules.
 */
public final class PresetVariants {
    private static final int TAG_VALUES = 16;

    /** Enough granules to show a wrong order of tags, and few enough for a fast run. */
    private static final int GRANULES = 4;

    /** The granules of a real 4 KiB page. */
    private static final int GRANULES_4K = 256;

    /** The least number of values that a page's data can have in the variants for random runs. */
    private static final int RANDOM_DATA_VALUES = 2;

    private PresetVariants() {}

    /**
     * The variants of a preset among which random runs choose. There is only one variant if the design is the
     * reference, or if the preset is not tiny or has no tags. Otherwise there are four:
     *
     * <ol>
     *   <li>All 16 tag values, and a few granules per page. This tests the order of the tags within a page.
     *   <li>The preset as it is. It has few tag values, so two pages often have equal tags.
     *   <li>All 16 tag values, and the preset's own number of granules. That is usually one, so a page has one tag
     *       throughout.
     *   <li>Pages of the real size. This tests how the design packs or compresses tags.
     * </ol>
     */
    public static List<Preset> forRandomRuns(Preset preset, Design design) {
        Preset adapted = DesignPresets.withProfileOfDesign(preset, design);
        if (design == Designs.reference() || !preset.isTiny() || preset.bounds().tags() == 1) {
            return List.of(adapted);
        }
        Preset severalGranules = withAllTags(adapted, GRANULES, RANDOM_DATA_VALUES);
        Preset uniformPages = withAllTags(adapted, /* minGranules= */ 1, RANDOM_DATA_VALUES);
        return List.of(severalGranules, adapted, uniformPages, withRealPages(adapted));
    }

    /** The preset with 4 KiB pages, and with the operations that store many tags at once. */
    private static Preset withRealPages(Preset preset) {
        Bounds bounds = withAllTags(preset, GRANULES_4K, RANDOM_DATA_VALUES).bounds();
        Set<String> operationGroups = new HashSet<>(preset.paths());
        operationGroups.addAll(Set.of("tag-range", "tag-heap"));
        return new Preset(preset.name(), preset.description(), bounds, operationGroups, preset.disabled());
    }

    /** Returns a slightly larger variant of the preset, which has every operation and all tag values. */
    public static Preset widened(Preset preset) {
        Bounds bounds =
                withAllTags(preset, /* minGranules= */ 1, RANDOM_DATA_VALUES).bounds();
        int largeFolioPages = 1 << bounds.order();
        // Bounds counts the pages of the machine's one shmem file as "offsets".
        int shmemFilePages = 2 * bounds.offsets();
        int frames = bounds.pages() + largeFolioPages;
        int processes = Math.min(Bounds.MAX_MMS, bounds.mms() + 1);
        int virtualPages = bounds.vas() + largeFolioPages;
        int swapSlots = bounds.slots() + bounds.devices() * largeFolioPages;
        Bounds wider =
                bounds.withOffsets(shmemFilePages).withPages(frames).withSizes(processes, virtualPages, swapSlots);
        // Enable all optional groups of operations, and disable no single operation.
        return new Preset(
                preset.name(),
                preset.description(),
                wider,
                /* paths= */ Preset.OPTIONAL_PATHS,
                /* disabled= */ Set.of());
    }

    /**
     * The variant of a preset for an exhaustive search. In a typical preset, a program stores tag 0 or 1 to the only
     * granule of a page. In the variant, a page has several granules, and a program stores tag 0 or 15 to the last
     * granule. That tests all four bits of a tag. There are still only two values to store, so the variant has no more
     * states than the preset. Other presets, and all presets of the reference, get no such variant.
     */
    public static Preset forExhaustiveSearch(Preset preset, Design design) {
        Preset adapted = DesignPresets.withProfileOfDesign(preset, design);
        boolean hasOneTagBitPerPage =
                preset.bounds().tags() == 2 && preset.bounds().granules() == 1;
        if (design == Designs.reference() || !hasOneTagBitPerPage) {
            return adapted;
        }
        // A preset's disabled set names what no step may use, such as "stg tag=7".
        Set<String> disabled = new HashSet<>(preset.disabled());
        disabled.addAll(argumentsToDisable());
        Bounds bounds = withAllTags(adapted, GRANULES, /* minDataValues= */ 1).bounds();
        return new Preset(preset.name(), preset.description(), bounds, preset.paths(), disabled);
    }

    /** Lists the tags 1 to 14, and all granules but the last, for each operation: "stg tag=1", "stg granule=0" etc. */
    private static List<String> argumentsToDisable() {
        List<String> arguments = new ArrayList<>();
        for (OpKind kind : Ops.KINDS) {
            for (int tag = 1; tag < TAG_VALUES - 1; tag++) {
                arguments.add(kind.name() + " tag=" + tag);
            }
            for (int granule = 0; granule < GRANULES - 1; granule++) {
                arguments.add(kind.name() + " granule=" + granule);
            }
        }
        return arguments;
    }

    /** The preset with all 16 tag values, and with at least this many granules and data values. */
    private static Preset withAllTags(Preset preset, int minGranules, int minDataValues) {
        Bounds bounds = preset.bounds();
        return preset.withBounds(new Bounds(
                bounds.mms(),
                bounds.vas(),
                bounds.pages(),
                bounds.slots(),
                Math.max(bounds.granules(), minGranules),
                TAG_VALUES,
                Math.max(bounds.data(), minDataValues),
                bounds.profile(),
                bounds.offsets(),
                bounds.order(),
                bounds.devices(),
                bounds.cont(),
                bounds.regions()));
    }
}
