package dev.pagetwin.spec.tagstorage;

import java.util.List;
import java.util.Locale;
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
 * @param blockPages tag pages per block; the layout of tags within a block is opaque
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
        require(memStart >= 0 && tagStart >= 0, "starts at pages %d and %d, expected none below 0", memStart, tagStart);
        require(memPages > 0 && tagPages > 0, "has %d pages and %d of tags, expected some", memPages, tagPages);
        require(blockPages > 0, "has blocks of %d pages, expected one or more", blockPages);
        require(ratio > 0, "has the tags of %d pages in one, expected one or more", ratio);
        require(tagPages % blockPages == 0, "has %d pages of tags, expected whole blocks of %d", tagPages, blockPages);
        require(
                (long) ratio * tagPages >= memPages,
                "has room for the tags of %d pages, expected %d",
                (long) ratio * tagPages,
                memPages);
        long memEnd = (long) memStart + memPages;
        long tagEnd = (long) tagStart + tagPages;
        require(
                memEnd <= Integer.MAX_VALUE && tagEnd <= Integer.MAX_VALUE,
                "ends at pages %d and %d, expected none above %d",
                memEnd,
                tagEnd,
                Integer.MAX_VALUE);
        require(
                memEnd <= tagStart || tagEnd <= memStart,
                "has tag storage among its data, from page %d on, expected none",
                Math.max(memStart, tagStart));
    }

    /**
     * Checks that the regions can share a memory of this many pages.
     *
     * @throws IllegalArgumentException if a region does not fit, two overlap, or their ratios differ
     */
    public static void requireApart(List<Region> regions, int pages) {
        for (Region region : regions) {
            int end = Math.max(region.memStart + region.memPages, region.tagStart + region.tagPages);
            require(end <= pages, "ends at page %d, expected none above %d", end, pages);
            for (Region other : regions) {
                boolean dataIsApart = region.memStart + region.memPages <= other.memStart
                        || other.memStart + other.memPages <= region.memStart;
                boolean apart = region == other || (dataIsApart && outside(region, other.tagStart, other.tagPages));
                require(apart, "overlaps the one from page %d on, expected none that does", other.memStart);
                require(
                        region.ratio == other.ratio,
                        "has the tags of %d pages in one, expected %d as everywhere",
                        other.ratio,
                        region.ratio);
            }
        }
    }

    /** Whether these pages are neither data nor tag storage of the region. */
    private static boolean outside(Region region, int first, int pages) {
        int end = first + pages;
        return (end <= region.memStart || first >= region.memStart + region.memPages)
                && (end <= region.tagStart || first >= region.tagStart + region.tagPages);
    }

    private static void require(boolean holds, String format, Object... values) {
        if (!holds) {
            throw invalidRegion(format, values);
        }
    }

    private static IllegalArgumentException invalidRegion(String format, Object... values) {
        return new IllegalArgumentException("region: " + String.format(Locale.ROOT, format, values));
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
            throw invalidRegion("does not hold page %d", page);
        }
        return tagStart + (page - memStart) / ratio;
    }

    /** Whether the page is tag storage of this region. */
    public boolean stores(int page) {
        return page >= tagStart && page < tagStart + tagPages;
    }

    /**
     * The first page of the block in which a page of tag storage lies: the blocks follow each other from the first.
     *
     * @throws IllegalArgumentException if the page is not tag storage of this region
     */
    public int block(int tagPage) {
        if (tagPage < tagStart || tagPage >= tagStart + tagPages) {
            throw invalidRegion("has no tags in page %d", tagPage);
        }
        return tagPage - (tagPage - tagStart) % blockPages;
    }
}
