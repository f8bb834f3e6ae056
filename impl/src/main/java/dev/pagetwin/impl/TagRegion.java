package dev.pagetwin.impl;

import org.apiguardian.api.API;

/**
 * {@code struct tag_region}, as described by firmware. The tag storage is not guaranteed to cover all data pages.
 *
 * @param memStart first data PFN
 * @param memPages number of data pages
 * @param tagStart first tag storage PFN
 * @param tagPages number of tag storage pages
 * @param block tag storage pages per block
 * @param ratio data pages per tag storage page
 */
@API(status = API.Status.MAINTAINED, since = "1.1")
public record TagRegion(int memStart, int memPages, int tagStart, int tagPages, int block, int ratio) {
    /** The number of data pages per tag storage block. */
    public long span() {
        return (long) ratio * block;
    }

    /** Whether a page of data is in this region. */
    public boolean holds(long pfn) {
        return pfn >= memStart && pfn < (long) memStart + memPages;
    }

    /** Whether the region has a block with this number. */
    public boolean hasBlock(int number) {
        return number >= 0 && (number + 1L) * block <= tagPages;
    }
}
