package dev.pagetwin.checker.reviews.policy;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.Profile.Claim;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.List;

/**
 * The size of the machine and the length of the run, for a simulated mix of programs on which page allocation policies
 * are compared. The machine has data pages and <em>tag storage</em>, the pages for the MTE tags of those data pages.
 *
 * @param dataPages the number of data pages, 32 to 768
 * @param ratio the number of data pages whose tags fit in one page of tag storage, 4 to 32. Hardware has 32. A lower
 *     ratio lets a small machine have many pages of tag storage
 * @param pagesPerBlock the pages in a block, the unit in which tag storage is reserved; 1 to 4
 * @param ticks the length of the run, 1 to 100,000. In each tick, one program does one random thing
 */
public record WorkloadSize(int dataPages, int ratio, int pagesPerBlock, int ticks) {
    /** The default; it runs in tens of seconds. */
    public static final WorkloadSize DEFAULT =
            new WorkloadSize(/* dataPages= */ 128, /* ratio= */ 8, /* pagesPerBlock= */ 1, /* ticks= */ 150);

    /** The number of programs. Each runs as one process. */
    public static final int PROGRAMS = 8;

    private static final int MIN_PAGES = 32;
    private static final int MAX_PAGES = 768;
    private static final int MIN_RATIO = 4;
    private static final int LARGEST_BLOCK = 4;
    private static final int MAX_TICKS = 100_000;

    /** @throws IllegalArgumentException if a value is out of range; the message gives the range */
    public WorkloadSize {
        check("pages", dataPages, MIN_PAGES, MAX_PAGES);
        check("ratio", ratio, MIN_RATIO, Region.RATIO);
        check("block", pagesPerBlock, 1, LARGEST_BLOCK);
        check("ticks", ticks, 1, MAX_TICKS);
    }

    private static void check(String name, int value, int min, int max) {
        if (value < min || value > max) {
            throw new IllegalArgumentException(name + "=" + value + " is not " + min + " to " + max);
        }
    }

    /** The pages of tag storage: enough whole blocks for the tags of all data pages. */
    public int tagPages() {
        int dataPagesPerBlock = ratio * pagesPerBlock;
        // Round up.
        int blocks = Math.ceilDiv(dataPages, dataPagesPerBlock);
        return blocks * pagesPerBlock;
    }

    /** All pages. */
    public int totalPages() {
        return dataPages + tagPages();
    }

    /** The virtual pages of each process. All processes together can map about an eighth more than the machine has. */
    public int vmaPages() {
        return totalPages() * 9 / 8 / PROGRAMS + 1;
    }

    /**
     * The dimensions of the model's machine for this size.
     *
     * @param claim when the kernel reserves tag storage for tags, such as on demand or at boot
     */
    public Bounds bounds(Claim claim) {
        // The data pages start at PFN 0, and the tag storage follows them.
        Region region = new Region(
                /* memStart= */ 0,
                /* memPages= */ dataPages,
                /* tagStart= */ dataPages,
                tagPages(),
                pagesPerBlock,
                ratio);
        // One more address space is for the parent process, which forks the programs.
        return new Bounds(
                        /* mms= */ PROGRAMS + 1,
                        /* vas= */ vmaPages(),
                        /* pages= */ totalPages(),
                        /* slots= */ 1,
                        /* granules= */ 1,
                        /* tags= */ 2,
                        /* data= */ 2,
                        Profile.DEFAULT.withClaim(claim))
                .withRegions(List.of(region));
    }
}
