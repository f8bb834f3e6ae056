package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.ToIntFunction;

/**
 * One size of the simulated machine, such as its number of swap slots. The {@link SizeShrinker} lowers each size to
 * find the smallest machine on which a run still fails. {@link Bounds} holds all the sizes.
 *
 * @param value reads the size
 * @param least the lowest value to try. For frames and slots that is 2, which leaves one spare. The spare is needed
 *     after shrinking, when pagetwin appends steps that show the failure's effect on a program
 * @param resize returns a copy of the bounds with another value of this size
 */
record MachineDimension(ToIntFunction<Bounds> value, int least, BiFunction<Bounds, Integer, Bounds> resize) {
    /** All dimensions, in the order in which they are lowered. */
    static final List<MachineDimension> ALL = List.of(
            // Tags per page.
            new MachineDimension(Bounds::granules, /* least= */ 1, Bounds::withGranules),
            new MachineDimension(Bounds::mms, 1, MachineDimension::withProcesses),
            // Swap devices.
            new MachineDimension(Bounds::devices, 1, Bounds::withDevices),
            new MachineDimension(Bounds::order, 0, MachineDimension::withFolioOrder),
            new MachineDimension(Bounds::slots, 2, MachineDimension::withSlots),
            new MachineDimension(MachineDimension::addressBlocks, 1, MachineDimension::withAddressBlocks),
            // Pages of the shmem file.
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
        // cont() is the number of PTEs in a contpte block, or 0 without contpte.
        int contPtes = bounds.cont() == 0 ? 0 : Math.min(bounds.cont(), Math.max(2, 1 << order));
        return bounds.withOrder(order).withCont(contPtes);
    }

    /**
     * The number of blocks of tag storage, or 0 unless the machine has exactly one {@link Region}. A region is a range
     * of data pages, and a range of pages that store their tags. The tag pages are reserved in blocks.
     */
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
        // ratio() is the number of data pages whose tags fit in one tag page.
        int dataPages = tagPages * old.ratio();
        int tagStart = old.memStart() + dataPages;
        return bounds.withRegions(
                List.of(new Region(old.memStart(), dataPages, tagStart, tagPages, old.blockPages(), old.ratio())));
    }
}
