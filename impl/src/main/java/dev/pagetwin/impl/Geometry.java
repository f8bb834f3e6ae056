package dev.pagetwin.impl;

import dev.pagetwin.spec.id.SlotNo;
import java.util.List;
import org.apiguardian.api.API;

/**
 * The size of the modelled machine: how many it has of each kind of thing. Counts are at least 1 unless noted.
 *
 * @param mms address spaces
 * @param vas virtual pages per address space
 * @param frames page frames
 * @param slots swap slots
 * @param granules granules per page
 * @param offsets pages of the model's one shmem file; 0 for no file
 * @param order maximum folio order, at least 0
 * @param devices swap devices; the slots are divided evenly among them, in order
 * @param cont {@code CONT_PTES}, the number of PTEs in a contpte block. A power of two; 1 disables contpte
 * @param regions for dynamic tag storage, the ranges of frames whose tag memory the kernel may lend out for data. Empty
 *     if every frame has dedicated memory for its tags
 * @param thresholds real, except in tests of the implementation itself
 */
@API(status = API.Status.MAINTAINED, since = "1.0")
public record Geometry(
        int mms,
        int vas,
        int frames,
        int slots,
        int granules,
        int offsets,
        int order,
        int devices,
        int cont,
        List<TagRegion> regions,
        Thresholds thresholds) {
    /** The maximum number of swap devices that a swap entry can encode. */
    public static final int MAX_DEVICES = 29;

    /**
     * For tests of the implementation itself.
     *
     * @hidden
     */
    @API(status = API.Status.INTERNAL)
    public Geometry {
        requirePositive("mms", mms);
        requirePositive("vas", vas);
        requirePositive("frames", frames);
        requirePositive("slots", slots);
        requirePositive("granules", granules);
        if (offsets != 0) {
            requirePositive("offsets", offsets);
        }
        // Above 30, the number of pages in a folio would overflow an int.
        if (order < 0 || order > 30 || (1 << order) > frames) {
            throw new IllegalArgumentException("order=" + order + " is below 0, or larger than all frames");
        }
        requirePositive("devices", devices);
        int pagesOfLargestFolio = 1 << order;
        if (devices > 1 && (devices > MAX_DEVICES || slots % (devices * pagesOfLargestFolio) != 0)) {
            throw new IllegalArgumentException("devices=" + devices + " are too many, or do not divide slots=" + slots
                    + " evenly, each with room for whole folios of order=" + order);
        }
        if (Integer.bitCount(cont) != 1 || cont < 1) {
            throw new IllegalArgumentException("cont=" + cont + " is not a power of two");
        }
        regions = List.copyOf(regions);
    }

    /**
     * A geometry with real thresholds.
     *
     * @throws IllegalArgumentException if a count is below 1 ({@code offsets} may be 0), a folio of {@code order} does
     *     not fit, the devices are too many or do not divide the slots, or {@code cont} is not a power of two
     */
    public Geometry(
            int mms,
            int vas,
            int frames,
            int slots,
            int granules,
            int offsets,
            int order,
            int devices,
            int cont,
            List<TagRegion> regions) {
        this(mms, vas, frames, slots, granules, offsets, order, devices, cont, regions, Thresholds.REAL);
    }

    /** A geometry with dedicated tag storage for every frame. */
    public Geometry(
            int mms, int vas, int frames, int slots, int granules, int offsets, int order, int devices, int cont) {
        this(mms, vas, frames, slots, granules, offsets, order, devices, cont, /* regions= */ List.of());
    }

    /** A geometry with one swap device, without contpte. */
    public Geometry(int mms, int vas, int frames, int slots, int granules, int offsets, int order) {
        this(mms, vas, frames, slots, granules, offsets, order, /* devices= */ 1, /* cont= */ 1);
    }

    /** A geometry without shmem or large folios. */
    public Geometry(int mms, int vas, int frames, int slots, int granules) {
        this(mms, vas, frames, slots, granules, /* offsets= */ 0, /* order= */ 0);
    }

    /**
     * Whether a range of 2^order pages or slots starts at a multiple of its size, and fits among the {@code count} that
     * exist. For example, with order 2 and count 10, {@code first} may be 0 or 4.
     */
    public static boolean aligned(int first, int order, int count) {
        int size = 1 << order;
        boolean isMultipleOfSize = (first & (size - 1)) == 0;
        return isMultipleOfSize && first + size <= count;
    }

    private static void requirePositive(String name, int count) {
        if (count < 1) {
            throw new IllegalArgumentException(name + "=" + count + " is not at least 1");
        }
    }

    /**
     * The sizes at which structures change their form.
     *
     * @hidden
     */
    @API(status = API.Status.INTERNAL)
    @Override
    public Thresholds thresholds() {
        return thresholds;
    }

    /**
     * The same machine with other thresholds.
     *
     * @hidden
     */
    @API(status = API.Status.INTERNAL)
    public Geometry with(Thresholds others) {
        return new Geometry(mms, vas, frames, slots, granules, offsets, order, devices, cont, regions, others);
    }

    /** The number of slots per swap device. */
    public int slotsPerDevice() {
        return devices == 1 ? slots : slots / devices;
    }

    /** The number of the slot's swap device ({@code swp_type}). Devices with lower numbers have higher priority. */
    public int swapDeviceOf(@SlotNo int slot) {
        return devices == 1 ? 0 : slot / slotsPerDevice();
    }

    /** The first slot of a swap device. */
    public @SlotNo int firstSlot(int device) {
        return Ids.slot(device * slotsPerDevice());
    }

    /** The slot's offset on its swap device, in pages from 0. */
    public int offsetOnDevice(@SlotNo int slot) {
        return devices == 1 ? slot : slot % slotsPerDevice();
    }

    /** The slot at an offset on a swap device. */
    public @SlotNo int slot(int device, int offset) {
        return Ids.slot(device * slotsPerDevice() + offset);
    }

    /** Bytes that hold the tags of one page, at 4 bits per granule. */
    public int tagBytes() {
        return (granules + 1) / 2;
    }
}
