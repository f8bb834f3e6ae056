package dev.pagetwin.spec.tagstorage;

import java.util.List;
import org.apiguardian.api.API;

/**
 * A range of data pages, and the range of pages that holds their memory tags ({@code struct tag_region}). Each page of
 * tag storage serves {@code ratio} consecutive data pages. Tag storage is reserved in blocks of {@code blockPages}
 * pages.
 *
 * @param memStart the first data page
 * @param memPages how many data pages
 * @param tagStart the first page of tag storage
 * @param tagPages how many pages of tag storage
 * @param blockPages tag pages per block; hardware may arrange the tags within a block in any way
 * @param ratio how many data pages have their tags in one page
 */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public record Region(int memStart, int memPages, int tagStart, int tagPages, int blockPages, int ratio) {
    /** Data pages per page of tags on real hardware: four bits for each sixteen bytes. */
    public static final int RATIO = 32;

    /**
     * @throws IllegalArgumentException if a start is negative, a size is not positive, an end overflows, or the tag
     *     storage is too small, is not whole blocks or overlaps the data
     */
    public Region {
        // InvalidRegion takes what was found, and then what was expected.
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
     * Checks that the regions can share a memory of this many pages.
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
                boolean dataIsApart = region.memStart + region.memPages <= other.memStart
                        || other.memStart + other.memPages <= region.memStart;
                // The other region's tag storage must avoid this region. The reverse is checked when the roles swap.
                boolean apart = region == other || (dataIsApart && isOutside(region, other.tagStart, other.tagPages));
                if (!apart) {
                    throw new InvalidRegion("overlaps the one from page " + other.memStart + " on", "none that does");
                }
                if (region.ratio != other.ratio) {
                    throw new InvalidRegion(
                            "has the tags of " + other.ratio + " pages in one", region.ratio + " as everywhere");
                }
            }
        }
    }

    /** Whether these pages are neither data nor tag storage of the region. */
    private static boolean isOutside(Region region, int first, int pages) {
        int end = first + pages;
        return (end <= region.memStart || first >= region.memStart + region.memPages)
                && (end <= region.tagStart || first >= region.tagStart + region.tagPages);
    }

    /** Whether all these pages are data pages of this region. */
    public boolean holds(int first, int pages) {
        return first >= memStart && pages > 0 && (long) first + pages <= (long) memStart + memPages;
    }

    /**
     * The page that holds the tags of a data page: the data pages fill the tag pages in order.
     *
     * @throws IllegalArgumentException if the page is not a data page of this region
     */
    public int tagPage(int page) {
        if (!holds(page, 1)) {
            throw new IllegalArgumentException("region: does not hold page " + page);
        }
        return tagStart + (page - memStart) / ratio;
    }

    /** Whether the page is tag storage of this region. */
    public boolean stores(int page) {
        return page >= tagStart && page < tagStart + tagPages;
    }

    /**
     * The first page of the block that contains this page of tag storage. Blocks are counted from {@code tagStart}.
     *
     * @throws IllegalArgumentException if the page is not tag storage of this region
     */
    public int block(int tagPage) {
        if (tagPage < tagStart || tagPage >= tagStart + tagPages) {
            throw new IllegalArgumentException("region: has no tags in page " + tagPage);
        }
        return tagPage - (tagPage - tagStart) % blockPages;
    }
}
