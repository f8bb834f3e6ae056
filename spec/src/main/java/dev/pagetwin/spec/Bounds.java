package dev.pagetwin.spec;

import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.SwapDeviceId;
import dev.pagetwin.spec.state.Tags;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.List;
import org.apiguardian.api.API;

/**
 * The size of the modelled machine: its numbers of processes, pages, swap slots and so on. Each number is at least 1
 * unless stated otherwise. Ids are numbered from 0, and methods such as {@link #pfns} list all ids of one kind.
 *
 * @param mms address spaces, at most 26
 * @param vas virtual pages of each address space, at most {@link Va#MAX}
 * @param pages page frames, at most {@link Pfn#MAX}
 * @param slots swap slots, at most {@link SlotId#MAX}
 * @param granules memory tags per page, at most 4096
 * @param tags how many different tag values are used, at most 16. For example, 2 means the tags 0 and 1
 * @param data how many different data values are used, at most 16. The model reduces the data of a page to one number
 * @param profile the kernel's configuration, such as when it saves tags and whether its swap device is synchronous
 * @param offsets pages of the model's one shmem file, at most 1024; 0 if there is no file
 * @param order the largest order of a folio, 0 if every folio is one page. To keep machines small, the model allows
 *     order 1, although the kernel's large anonymous folios begin at order 2
 * @param devices swap devices, at most 29. Each gets an equal share of consecutive slots: with 4 slots and 2 devices,
 *     the first device has slots 0 and 1
 * @param cont {@code CONT_PTES}: how many PTEs form a contpte block. A power of two, or 0 to disable contpte
 * @param regions the regions of dynamic tag storage; empty if every page has fixed tag storage
 * @param thresholds 0 if the implementation's structures change their form at the real sizes, and 1 or 2 for two sets
 *     of tiny ones. No result and no state depends on it
 */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public record Bounds(
        int mms,
        int vas,
        int pages,
        int slots,
        int granules,
        int tags,
        int data,
        Profile profile,
        int offsets,
        int order,
        int devices,
        int cont,
        List<Region> regions,
        int thresholds) {
    /** The maximum folio order: {@code PMD_ORDER} with 4K pages. */
    public static final int MAX_ORDER = 9;

    /** Address spaces are named A to Z. */
    public static final int MAX_MMS = 26;

    /** The swap type has five bits, and Linux reserves some values for other entries ({@code MAX_SWAPFILES}). */
    public static final int MAX_DEVICES = 29;

    public static final int MAX_THRESHOLDS = 2;

    /** Tags have four bits, and data values are written as one hexadecimal digit too. */
    private static final int MAX_VALUES = 16;

    private static final int MAX_OFFSETS = 1024;
    private static final int MAX_CONT = 1024;

    /**
     * @throws IllegalArgumentException if a bound is out of range, the slots cannot be divided evenly among the
     *     devices, {@code cont} is neither 0 nor a power of two, or the regions overlap or are otherwise invalid
     *     ({@link Region#requireApart})
     */
    public Bounds {
        requireInRange("mms", mms, MAX_MMS);
        requireInRange("vas", vas, Va.MAX);
        requireInRange("pages", pages, Pfn.MAX);
        requireInRange("slots", slots, SlotId.MAX);
        requireInRange("granules", granules, Tags.MAX_GRANULES);
        requireInRange("tags", tags, MAX_VALUES);
        requireInRange("data", data, MAX_VALUES);
        if (offsets != 0) {
            requireInRange("offsets", offsets, MAX_OFFSETS);
        }
        if (order < 0 || order > MAX_ORDER || (1 << order) > pages) {
            throw new IllegalArgumentException("order=" + order + " is not 0 to " + MAX_ORDER + ", or exceeds pages");
        }
        requireInRange("devices", devices, MAX_DEVICES);
        int slotsOfLargestFolio = 1 << order;
        if (devices > 1 && slots % (devices * slotsOfLargestFolio) != 0) {
            throw new IllegalArgumentException("devices=" + devices + " do not divide slots=" + slots
                    + " evenly, each with room for whole folios of order=" + order);
        }
        if (cont < 0 || cont > MAX_CONT || Integer.bitCount(cont) > 1) {
            throw new IllegalArgumentException("cont=" + cont + " is not a power of two up to 1024, or 0");
        }
        if (thresholds != 0) {
            requireInRange("thresholds", thresholds, MAX_THRESHOLDS);
        }
        regions = List.copyOf(regions);
        Region.requireApart(regions, pages);
    }

    /** Bounds with real thresholds. */
    public Bounds(
            int mms,
            int vas,
            int pages,
            int slots,
            int granules,
            int tags,
            int data,
            Profile profile,
            int offsets,
            int order,
            int devices,
            int cont,
            List<Region> regions) {
        this(
                mms,
                vas,
                pages,
                slots,
                granules,
                tags,
                data,
                profile,
                offsets,
                order,
                devices,
                cont,
                regions,
                /* thresholds= */ 0);
    }

    /** Bounds with one swap device, and without a shared file, large folios, contpte or dynamic tag storage. */
    public Bounds(int mms, int vas, int pages, int slots, int granules, int tags, int data, Profile profile) {
        this(
                mms,
                vas,
                pages,
                slots,
                granules,
                tags,
                data,
                profile,
                /* offsets= */ 0,
                /* order= */ 0,
                /* devices= */ 1,
                /* cont= */ 0,
                /* regions= */ List.of());
    }

    private static void requireInRange(String name, int value, int max) {
        if (value < 1 || value > max) {
            throw new IllegalArgumentException(name + "=" + value + " is not 1 to " + max);
        }
    }

    public List<MmId> mmIds() {
        return MmId.first(mms);
    }

    public List<Va> vaIds() {
        return Va.first(vas);
    }

    public List<Pfn> pfns() {
        return Pfn.first(pages);
    }

    public List<SlotId> slotIds() {
        return SlotId.first(slots);
    }

    public List<Offset> offsetIds() {
        return Offset.first(offsets);
    }

    public List<SwapDeviceId> deviceIds() {
        return SwapDeviceId.first(devices);
    }

    /** The swap device of a slot. */
    public SwapDeviceId swapDeviceOf(SlotId slot) {
        return SwapDeviceId.of(slot.index() / (slots / devices));
    }

    /** The slots of a swap device. */
    public List<SlotId> slotsOf(SwapDeviceId device) {
        int size = slots / devices;
        return slotIds().subList(device.index() * size, (device.index() + 1) * size);
    }

    /** Whether a range of {@code len} pages from {@code va} lies in an address space. */
    public boolean inRange(Va va, int len) {
        return len >= 1 && va.index() + len <= vas;
    }

    /**
     * Whether a range of 2^order pages or slots from {@code first} is aligned to its size, and fits among {@code count}
     * pages or slots. With order 1 and count 5, that holds if {@code first} is 0 or 2, but not if it is 1 or 4.
     */
    public static boolean aligned(int first, int order, int count) {
        int size = 1 << order;
        return (first & (size - 1)) == 0 && first + size <= count;
    }

    public Bounds withProfile(Profile value) {
        return new Bounds(
                mms,
                vas,
                pages,
                slots,
                granules,
                tags,
                data,
                value,
                offsets,
                order,
                devices,
                cont,
                regions,
                thresholds);
    }

    /** These bounds with other numbers of address spaces, virtual pages and swap slots. */
    public Bounds withSizes(int newMms, int newVas, int newSlots) {
        return new Bounds(
                newMms,
                newVas,
                pages,
                newSlots,
                granules,
                tags,
                data,
                profile,
                offsets,
                order,
                devices,
                cont,
                regions,
                thresholds);
    }

    public Bounds withPages(int value) {
        return new Bounds(
                mms,
                vas,
                value,
                slots,
                granules,
                tags,
                data,
                profile,
                offsets,
                order,
                devices,
                cont,
                regions,
                thresholds);
    }

    public Bounds withGranules(int value) {
        return new Bounds(
                mms, vas, pages, slots, value, tags, data, profile, offsets, order, devices, cont, regions, thresholds);
    }

    public Bounds withOffsets(int value) {
        return new Bounds(
                mms,
                vas,
                pages,
                slots,
                granules,
                tags,
                data,
                profile,
                value,
                order,
                devices,
                cont,
                regions,
                thresholds);
    }

    public Bounds withOrder(int value) {
        return new Bounds(
                mms,
                vas,
                pages,
                slots,
                granules,
                tags,
                data,
                profile,
                offsets,
                value,
                devices,
                cont,
                regions,
                thresholds);
    }

    public Bounds withDevices(int value) {
        return new Bounds(
                mms,
                vas,
                pages,
                slots,
                granules,
                tags,
                data,
                profile,
                offsets,
                order,
                value,
                cont,
                regions,
                thresholds);
    }

    public Bounds withCont(int value) {
        return new Bounds(
                mms,
                vas,
                pages,
                slots,
                granules,
                tags,
                data,
                profile,
                offsets,
                order,
                devices,
                value,
                regions,
                thresholds);
    }

    public Bounds withRegions(List<Region> value) {
        return new Bounds(
                mms,
                vas,
                pages,
                slots,
                granules,
                tags,
                data,
                profile,
                offsets,
                order,
                devices,
                cont,
                value,
                thresholds);
    }

    public Bounds withThresholds(int value) {
        return new Bounds(
                mms, vas, pages, slots, granules, tags, data, profile, offsets, order, devices, cont, regions, value);
    }

    /** The number of PTEs in a contpte block. If contpte is disabled, the number of pages in the largest folio. */
    public int contPtes() {
        return cont == 0 ? 1 << order : cont;
    }

    /** Whether {@code len} pages from {@code first} lie in the shmem file. */
    public boolean inFile(Offset first, int len) {
        return len >= 1 && first.index() + len <= offsets;
    }
}
