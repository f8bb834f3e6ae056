package dev.pagetwin.checker.reviews.policy;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.Profile.Claim;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.List;

/**
 * The memory size and duration of a workload.
 *
 * @param dataPages data pages, 32 to 768
 * @param ratio data pages per tag storage page, 4 to 32; hardware uses 32, less gives as many blocks in a smaller model
 * @param pagesPerBlock tag storage pages per block, 1 to 4
 * @param ticks random process actions after start-up, 1 to 100,000
 */
public record WorkloadSize(int dataPages, int ratio, int pagesPerBlock, int ticks) {
    /** The default; it runs in tens of seconds. */
    public static final WorkloadSize DEFAULT =
            new WorkloadSize(/* dataPages= */ 128, /* ratio= */ 8, /* pagesPerBlock= */ 1, /* ticks= */ 150);

    /** The number of processes, excluding their parent, which maps no memory. */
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

    /** Pages of tag storage. */
    public int tagPages() {
        int dataPagesPerBlock = ratio * pagesPerBlock;
        return (dataPages + dataPagesPerBlock - 1) / dataPagesPerBlock * pagesPerBlock;
    }

    /** All pages. */
    public int totalPages() {
        return dataPages + tagPages();
    }

    /** Pages in each process's VMA. Together the VMAs overcommit memory by about an eighth. */
    public int vmaPages() {
        return totalPages() * 9 / 8 / PROGRAMS + 1;
    }

    /** The model's dimensions for this size. */
    public Bounds bounds(Claim claim) {
        // The data pages start at PFN 0, and the tag storage follows them.
        Region region = new Region(/* memStart= */ 0, dataPages, dataPages, tagPages(), pagesPerBlock, ratio);
        return new Bounds(
                        PROGRAMS + 1,
                        vmaPages(),
                        totalPages(),
                        /* slots= */ 1,
                        /* granules= */ 1,
                        /* tags= */ 2,
                        /* data= */ 2,
                        Profile.DEFAULT.withClaim(claim))
                .withRegions(List.of(region));
    }
}
