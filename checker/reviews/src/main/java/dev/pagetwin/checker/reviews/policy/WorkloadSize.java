package dev.pagetwin.checker.reviews.policy;

import dev.pagetwin.impl.manager.Config;
import dev.pagetwin.spec.tagstorage.Region;

/**
 * The machine on which the policies are compared, and the length of a run.
 *
 * @param dataPages the frames outside tag storage
 * @param ratio the data pages whose tags fit in one page of tag storage
 * @param pagesPerBlock the pages of tag storage that are reserved together
 * @param ticks the random actions of the programs
 */
public record WorkloadSize(int dataPages, int ratio, int pagesPerBlock, int ticks) {
    public static final int DEFAULT_PAGES = 128;
    public static final int PROGRAMS = 8;

    private static final int MIN_PAGES = 32;

    /** The specification's cost for a step grows with the machine. */
    private static final int MAX_SMALL_PAGES = 768;

    /** 4 GiB. */
    private static final int MAX_PAGES = 1 << 20;

    private static final int MIN_RATIO = 4;

    /** With the hardware's ratio, a small machine would have hardly any tag storage. */
    private static final int SMALL_RATIO = 8;

    private static final int LARGEST_BLOCK = 4;
    private static final int MAX_TICKS = 100_000_000;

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

    public static int defaultRatio(int dataPages) {
        return dataPages <= MAX_SMALL_PAGES ? SMALL_RATIO : Region.RATIO;
    }

    /** Whether the specification judges each step. */
    public boolean isSmall() {
        return dataPages <= MAX_SMALL_PAGES;
    }

    /** The pages of tag storage: whole blocks, for the tags of all data pages. */
    public int tagPages() {
        return Math.ceilDiv(dataPages, ratio * pagesPerBlock) * pagesPerBlock;
    }

    public int totalPages() {
        return dataPages + tagPages();
    }

    /** The pages of a large folio: 64K, or less where that would be a whole working set. */
    public int folioPages() {
        return isSmall() ? 4 : 16;
    }

    /** The pages of the device's buffer: 32 MiB of 4 GiB. */
    public int bufferPages() {
        return Math.max(4, dataPages / 128);
    }

    /** @param virtualPages the pages that a process can map */
    Config config(int virtualPages) {
        // One more process forks the programs. Contpte would cost time and change no figure.
        return Config.ofFrames(dataPages)
                .withProcesses(PROGRAMS + 1, virtualPages)
                .withLargeFolios(Integer.numberOfTrailingZeros(folioPages()), /* ptesInBlock= */ 1)
                .withCma(dataPages / 4)
                .withLentTagStorage(ratio, pagesPerBlock);
    }
}
