package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.ToIntFunction;

/**
 * One size of the machine, which the {@link SizeShrinker} lowers.
 *
 * @param least the lowest value to try. Frames and slots keep a spare, for the steps that show the harm
 */
record MachineDimension(ToIntFunction<Bounds> value, int least, BiFunction<Bounds, Integer, Bounds> resize) {
    /** In the order in which they are lowered. */
    static final List<MachineDimension> ALL = List.of(
            new MachineDimension(Bounds::granules, /* least= */ 1, Bounds::withGranules),
            new MachineDimension(Bounds::mms, 1, MachineDimension::withProcesses),
            new MachineDimension(Bounds::devices, 1, Bounds::withDevices),
            new MachineDimension(Bounds::order, 0, MachineDimension::withFolioOrder),
            new MachineDimension(Bounds::slots, 2, MachineDimension::withSlots),
            new MachineDimension(MachineDimension::addressBlocks, 1, MachineDimension::withAddressBlocks),
            new MachineDimension(Bounds::offsets, 0, Bounds::withOffsets),
            new MachineDimension(MachineDimension::tagBlocks, 1, MachineDimension::withTagBlocks),
            new MachineDimension(Bounds::pages, 2, Bounds::withPages));

    private static Bounds withProcesses(Bounds bounds, int processes) {
        return bounds.withSizes(processes, bounds.vas(), bounds.slots());
    }

    private static Bounds withSlots(Bounds bounds, int slots) {
        return bounds.withSizes(bounds.mms(), bounds.vas(), slots);
    }

    /** The size of an address space in contpte blocks or, without contpte, in folios of the largest order. */
    private static int addressBlocks(Bounds bounds) {
        return bounds.vas() / bounds.contPtes();
    }

    private static Bounds withAddressBlocks(Bounds bounds, int blocks) {
        return bounds.withSizes(bounds.mms(), blocks * bounds.contPtes(), bounds.slots());
    }

    /** Sets the largest folio order, and shrinks a contpte block to fit into such a folio, though not below 2 PTEs. */
    private static Bounds withFolioOrder(Bounds bounds, int order) {
        int contPtes = bounds.cont() == 0 ? 0 : Math.min(bounds.cont(), Math.max(2, 1 << order));
        return bounds.withOrder(order).withCont(contPtes);
    }

    /** The blocks of tag storage, or 0 unless the machine has exactly one {@link Region}. */
    private static int tagBlocks(Bounds bounds) {
        if (bounds.regions().size() != 1) {
            return 0;
        }
        Region region = bounds.regions().get(0);
        return region.tagPages() / region.blockPages();
    }

    /** Resizes the region to this many blocks of tag pages, placed directly after the data pages that they serve. */
    private static Bounds withTagBlocks(Bounds bounds, int blocks) {
        Region old = bounds.regions().get(0);
        int tagPages = blocks * old.blockPages();
        int dataPages = tagPages * old.ratio();
        int tagStart = old.memStart() + dataPages;
        return bounds.withRegions(
                List.of(new Region(old.memStart(), dataPages, tagStart, tagPages, old.blockPages(), old.ratio())));
    }
}
