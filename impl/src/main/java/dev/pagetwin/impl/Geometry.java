package dev.pagetwin.impl;

import dev.pagetwin.spec.id.SlotNo;
import java.util.List;
import org.apiguardian.api.API;

/**
 * The dimensions of a modelled kernel. Counts are at least 1 unless noted.
 *
 * @param mms address spaces
 * @param vas virtual pages per address space
 * @param frames page frames
 * @param slots swap slots
 * @param granules tag granules per page
 * @param offsets pages of the shmem file; 0 for no file
 * @param order maximum folio order, at least 0
 * @param devices swap devices; the slots are divided evenly among them, in order
 * @param cont {@code CONT_PTES}, a power of two; 1 disables contpte
 * @param regions tag storage regions that may be reused for data; empty if every frame has dedicated tag storage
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
        List<TagRegion> regions) {
    /** The maximum number of swap devices that a swap entry can encode. */
    public static final int MAX_DEVICES = 29;

    /**
     * @throws IllegalArgumentException if a count is below 1 ({@code offsets} may be 0), a folio of {@code order} does
     *     not fit, the devices are too many or do not divide the slots, or {@code cont} is not a power of two
     */
    public Geometry {
        check("mms", mms);
        check("vas", vas);
        check("frames", frames);
        check("slots", slots);
        check("granules", granules);
        if (offsets != 0) {
            check("offsets", offsets);
        }
        // Above 30, the number of pages in a folio would overflow an int.
        if (order < 0 || order > 30 || 1 << order > frames) {
            throw new IllegalArgumentException("order=" + order + " is below 0, or larger than all frames");
        }
        check("devices", devices);
        // Each device must get the same number of slots, and that must be a multiple of the largest folio's size.
        if (devices > 1 && (devices > MAX_DEVICES || slots % (devices << order) != 0)) {
            throw new IllegalArgumentException("devices=" + devices + " are too many, or do not divide slots=" + slots
                    + " evenly, each with room for whole folios of order=" + order);
        }
        if (Integer.bitCount(cont) != 1 || cont < 1) {
            throw new IllegalArgumentException("cont=" + cont + " is not a power of two");
        }
        regions = List.copyOf(regions);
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

    /** Whether the 2^order indices from {@code first} are naturally aligned and below {@code count}. */
    public static boolean aligned(int first, int order, int count) {
        int size = 1 << order;
        boolean isMultipleOfSize = (first & (size - 1)) == 0;
        return isMultipleOfSize && first + size <= count;
    }

    private static void check(String name, int count) {
        if (count < 1) {
            throw new IllegalArgumentException(name + "=" + count + " is not at least 1");
        }
    }

    /** The number of slots per swap device. */
    public int slotsPerDevice() {
        return devices == 1 ? slots : slots / devices;
    }

    /** The slot's swap device ({@code swp_type}). A lower number means a higher priority. */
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
    public @SlotNo int slot(int device, int place) {
        return Ids.slot(device * slotsPerDevice() + place);
    }

    /** Bytes that hold the tags of one page, at 4 bits per granule. */
    public int tagBytes() {
        return (granules + 1) / 2;
    }
}
