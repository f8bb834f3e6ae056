package dev.pagetwin.impl.manager;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.TagRegion;
import dev.pagetwin.spec.memory.Memory;
import java.util.List;
import org.apiguardian.api.API;

/**
 * The machine of a {@link Manager}. Its frames are ordinary memory, then CMA, and then any tag storage that is lent.
 *
 * @param processes how many may exist at once
 * @param pages the virtual pages of each. All page tables are allocated at boot, at 9 bytes for a page
 * @param frames the frames for data, CMA included
 * @param slots the pages of swap; may be 0
 * @param folioOrder the order of large folios, 2 to 9; 0 for none
 * @param contPtes the PTEs in a contpte block, a power of two; 1 for no contpte
 * @param cmaFrames the frames from which a device may allocate
 * @param ratio the frames whose tags fit in one frame of lent tag storage, 32 on hardware; 0 if none is lent
 * @param blockFrames the frames of tag storage that are reserved together
 */
@API(status = API.Status.MAINTAINED, since = "5.0")
public record Config(
        int processes,
        int pages,
        int frames,
        int slots,
        int folioOrder,
        int contPtes,
        int cmaFrames,
        int ratio,
        int blockFrames) {
    /** The limit of frames and of slots: 64 GiB. */
    private static final int MAX_FRAMES = 1 << 24;

    /** The limit of all page tables together, which then take 2.25 GiB. */
    private static final int MAX_PTES = 1 << 28;

    private static final int MAX_PROCESSES = 1 << 16;
    private static final int MAX_FOLIO_ORDER = 9;
    private static final int MAX_BLOCK_FRAMES = 64;
    private static final int HARDWARE_RATIO = 32;

    /** @throws IllegalArgumentException if a value is out of range; the message gives the range */
    public Config {
        requireInRange("frames", frames, 2, MAX_FRAMES);
        requireInRange("slots", slots, 0, MAX_FRAMES);
        requireInRange("processes", processes, 1, MAX_PROCESSES);
        requireInRange("pages, with " + processes + " processes,", pages, 1, MAX_PTES / processes);
        int orderOfAllFrames = Integer.numberOfTrailingZeros(Integer.highestOneBit(frames));
        requireInRange("folioOrder", folioOrder, 0, Math.min(MAX_FOLIO_ORDER, orderOfAllFrames));
        if (folioOrder == 1) {
            throw new IllegalArgumentException("folioOrder is 1, but Linux has no anonymous folios of that order");
        }
        requireInRange("contPtes", contPtes, 1, 1 << MAX_FOLIO_ORDER);
        if (Integer.bitCount(contPtes) != 1) {
            throw new IllegalArgumentException("contPtes is " + contPtes + ", expected a power of two");
        }
        requireInRange("cmaFrames", cmaFrames, 0, frames);
        requireInRange("ratio", ratio, 0, HARDWARE_RATIO);
        requireInRange("blockFrames", blockFrames, 1, MAX_BLOCK_FRAMES);
    }

    private static void requireInRange(String name, int value, int min, int max) {
        if (value < min || value > max) {
            throw new IllegalArgumentException(name + " is " + value + ", expected " + min + " to " + max);
        }
    }

    /** A machine of 4K pages with as much swap as RAM, and 8 processes that can each map both. */
    public static Config ofFrames(int frames) {
        return new Config(
                /* processes= */ 8,
                /* pages= */ 2 * frames,
                frames,
                /* slots= */ frames,
                /* folioOrder= */ 0,
                /* contPtes= */ 1,
                /* cmaFrames= */ 0,
                /* ratio= */ 0,
                /* blockFrames= */ 1);
    }

    public Config withProcesses(int count, int pagesOfEach) {
        return new Config(count, pagesOfEach, frames, slots, folioOrder, contPtes, cmaFrames, ratio, blockFrames);
    }

    public Config withSwap(int slotCount) {
        return new Config(processes, pages, frames, slotCount, folioOrder, contPtes, cmaFrames, ratio, blockFrames);
    }

    /** With 4K pages, arm64 has blocks of 16 PTEs, which a folio of order 4 fills. */
    public Config withLargeFolios(int order, int ptesInBlock) {
        return new Config(processes, pages, frames, slots, order, ptesInBlock, cmaFrames, ratio, blockFrames);
    }

    public Config withCma(int frameCount) {
        return new Config(processes, pages, frames, slots, folioOrder, contPtes, frameCount, ratio, blockFrames);
    }

    public Config withLentTagStorage(int framesPerTagFrame, int framesInBlock) {
        return new Config(
                processes, pages, frames, slots, folioOrder, contPtes, cmaFrames, framesPerTagFrame, framesInBlock);
    }

    /** The frames of lent tag storage: whole blocks, for the tags of all other frames. */
    public int storageFrames() {
        return ratio == 0 ? 0 : Math.ceilDiv(frames, ratio * blockFrames) * blockFrames;
    }

    int allFrames() {
        return frames + storageFrames();
    }

    Geometry geometry() {
        List<TagRegion> regions =
                ratio == 0 ? List.of() : List.of(new TagRegion(0, frames, frames, storageFrames(), blockFrames, ratio));
        return new Geometry(
                processes,
                pages,
                allFrames(),
                Math.max(1, slots),
                Memory.PAGE / Memory.GRANULE,
                /* offsets= */ Math.min(processes * pages, frames + slots),
                folioOrder,
                /* devices= */ 1,
                contPtes,
                regions);
    }
}
