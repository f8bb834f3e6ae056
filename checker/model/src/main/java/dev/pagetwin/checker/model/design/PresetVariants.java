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
 * Variants of a preset that test more. One granule and two tag values are enough for the reference, which only copies
 * tags. Another design may pack or compress them, so it also gets all 16 values and several granules.
 */
public final class PresetVariants {
    private static final int TAG_VALUES = 16;

    /** Enough granules to show a wrong order of tags, and few enough for a fast run. */
    private static final int GRANULES = 4;

    private static final int GRANULES_4K = 256;

    private static final int RANDOM_DATA_VALUES = 2;

    private PresetVariants() {}

    /**
     * A tiny preset gets four variants, unless the design is the reference. Several granules test the order of tags in
     * a page, few tag values often give two pages equal tags, and real-size pages test packing and compression.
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
        int shmemFilePages = 2 * bounds.offsets();
        int frames = bounds.pages() + largeFolioPages;
        int processes = Math.min(Bounds.MAX_MMS, bounds.mms() + 1);
        int virtualPages = bounds.vas() + largeFolioPages;
        int swapSlots = bounds.slots() + bounds.devices() * largeFolioPages;
        Bounds wider =
                bounds.withOffsets(shmemFilePages).withPages(frames).withSizes(processes, virtualPages, swapSlots);
        return Preset.withAllOperations(preset.name(), preset.description(), wider);
    }

    /**
     * Stores tag 0 or 15 to the last of several granules, in place of 0 or 1 to the only one. That tests all four bits
     * of a tag with no more states.
     */
    public static Preset forExhaustiveSearch(Preset preset, Design design) {
        Preset adapted = DesignPresets.withProfileOfDesign(preset, design);
        boolean hasOneTagBitPerPage =
                preset.bounds().tags() == 2 && preset.bounds().granules() == 1;
        if (design == Designs.reference() || !hasOneTagBitPerPage) {
            return adapted;
        }
        Set<String> disabled = new HashSet<>(preset.disabled());
        disabled.addAll(argumentsToDisable());
        Bounds bounds = withAllTags(adapted, GRANULES, /* minDataValues= */ 1).bounds();
        return new Preset(preset.name(), preset.description(), bounds, preset.paths(), disabled);
    }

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
