package dev.pagetwin.spec.tagstorage;

import java.util.List;
import org.apiguardian.api.API;

/**
 * Says where in RAM the memory tags of each page are stored ({@code struct tag_region}). A region has two ranges of
 * page frames: the <em>data pages</em>, and the <em>tag pages</em> (or tag storage) that hold their tags. Each tag page
 * serves {@code ratio} consecutive data pages. The kernel reserves tag pages in <em>blocks</em> of {@code blockPages}
 * pages.
 *
 * @param memStart the first data page
 * @param memPages the number of data pages
 * @param tagStart the first tag page
 * @param tagPages the number of tag pages
 * @param blockPages tag pages per block; hardware may arrange the tags within a block in any way
 * @param ratio data pages per tag page
 */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public record Region(int memStart, int memPages, int tagStart, int tagPages, int blockPages, int ratio) {
    /** Data pages per tag page on real hardware, where 16 bytes (128 bits) of data have a 4-bit tag. */
    public static final int RATIO = 32;

    /**
     * @throws IllegalArgumentException if a start is negative, a size is not positive, an end overflows, or the tag
     *     storage is too small, is not whole blocks or overlaps the data
     */
    public Region {
        if (memStart < 0 || tagStart < 0) {
            throw new InvalidRegion("starts at pages " + memStart + " and " + tagStart, "none below 0");
        }
        if (memPages <= 0 || tagPages <= 0) {
            throw new InvalidRegion("has " + memPages + " pages and " + tagPages + " of tags", "some");
        }
        if (blockPages <= 0) {
            throw new InvalidRegion("has blocks of " + blockPages + " pages", "one or more");
        }
        if (ratio <= 0) {
            throw new InvalidRegion("has the tags of " + ratio + " pages in one", "one or more");
        }
        if (tagPages % blockPages != 0) {
            throw new InvalidRegion("has " + tagPages + " pages of tags", "whole blocks of " + blockPages);
        }
        long capacity = (long) ratio * tagPages;
        if (capacity < memPages) {
            throw new InvalidRegion("has room for the tags of " + capacity + " pages", String.valueOf(memPages));
        }
        long memEnd = (long) memStart + memPages;
        long tagEnd = (long) tagStart + tagPages;
        if (memEnd > Integer.MAX_VALUE || tagEnd > Integer.MAX_VALUE) {
            throw new InvalidRegion("ends at pages " + memEnd + " and " + tagEnd, "none above " + Integer.MAX_VALUE);
        }
        if (memEnd > tagStart && tagEnd > memStart) {
            throw new InvalidRegion(
                    "has tag storage among its data, from page " + Math.max(memStart, tagStart) + " on", "none");
        }
    }

    /**
     * Checks that the regions can exist side by side in a machine with {@code pages} page frames.
     *
     * @throws IllegalArgumentException if a region does not fit, two overlap, or their ratios differ
     */
    public static void requireApart(List<Region> regions, int pages) {
        for (Region region : regions) {
            int end = Math.max(region.memStart + region.memPages, region.tagStart + region.tagPages);
            if (end > pages) {
                throw new InvalidRegion("ends at page " + end, "none above " + pages);
            }
            for (Region other : regions) {
                // The loops visit each pair in both orders, so this also finds the other's data on this one's tags.
                if (region != other && (dataOverlaps(region, other) || tagPagesIntrudeOn(region, other))) {
                    throw new InvalidRegion("overlaps the one from page " + other.memStart + " on", "none that does");
                }
                if (region.ratio != other.ratio) {
                    throw new InvalidRegion(
                            "has the tags of " + other.ratio + " pages in one", region.ratio + " as everywhere");
                }
            }
        }
    }

    private static boolean dataOverlaps(Region region, Region other) {
        return rangesOverlap(region.memStart, region.memPages, other.memStart, other.memPages);
    }

    private static boolean tagPagesIntrudeOn(Region region, Region other) {
        return rangesOverlap(other.tagStart, other.tagPages, region.memStart, region.memPages)
                || rangesOverlap(other.tagStart, other.tagPages, region.tagStart, region.tagPages);
    }

    private static boolean rangesOverlap(int start, int pages, int otherStart, int otherPages) {
        return start < otherStart + otherPages && otherStart < start + pages;
    }

    /** Whether the range of {@code pages} pages from {@code first} is non-empty and lies in the region's data pages. */
    public boolean holds(int first, int pages) {
        return first >= memStart && pages > 0 && (long) first + pages <= (long) memStart + memPages;
    }

    /**
     * The tag page that holds the tags of a data page. The first {@code ratio} data pages use the first tag page, and
     * so on.
     *
     * @throws IllegalArgumentException if the page is not a data page of this region
     */
    public int tagPage(int page) {
        if (!holds(page, 1)) {
            throw new IllegalArgumentException("region: does not hold page " + page);
        }
        return tagStart + (page - memStart) / ratio;
    }

    /** Whether the page is one of this region's tag pages. */
    public boolean stores(int page) {
        return page >= tagStart && page < tagStart + tagPages;
    }

    /**
     * The first page of the block that contains this tag page. Blocks are counted from {@code tagStart}: if that is 101
     * and a block has 2 pages, the blocks start at 101, 103 and so on.
     *
     * @throws IllegalArgumentException if the page is not one of this region's tag pages
     */
    public int block(int tagPage) {
        if (tagPage < tagStart || tagPage >= tagStart + tagPages) {
            throw new IllegalArgumentException("region: has no tags in page " + tagPage);
        }
        return tagPage - (tagPage - tagStart) % blockPages;
    }
}
