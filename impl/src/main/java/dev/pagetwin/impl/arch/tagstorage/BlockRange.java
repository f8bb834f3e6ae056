package dev.pagetwin.impl.arch.tagstorage;

import dev.pagetwin.impl.TagRegion;

/**
 * Computes the tag storage blocks, and references per block, that a range of data pages needs. Blocks are numbered from
 * the start of the region. The range may have any length and alignment.
 *
 * <p>Blocks are ordered like their data pages, so a range needs exactly those from its first page's block to its last
 * page's.
 */
public class BlockRange {
    private final TagRegion region;

    public BlockRange(TagRegion region) {
        this.region = region;
    }

    protected final TagRegion region() {
        return region;
    }

    protected final int block(long pfn) {
        return (int) ((pfn - region.memStart()) / region.span());
    }

    public final int first(int pfn) {
        return block(pfn);
    }

    public int count(int pfn, int pages) {
        return block(pfn + pages - 1L) - first(pfn) + 1;
    }

    public int users(int pfn, int pages, int block) {
        long off = (long) pfn - region.memStart();
        long from = Math.max(off, region.span() * block);
        long to = Math.min(off + pages, region.span() * (block + 1L));
        return (int) Math.max(to - from, 0);
    }

    /** Whether the pages and all their tag storage blocks lie within the region. */
    public boolean fits(int pfn, int pages) {
        return region.holds(pfn)
                && region.holds(pfn + pages - 1L)
                && region.hasBlock(first(pfn))
                && region.hasBlock(block(pfn + pages - 1L));
    }

    public final int start(int block) {
        return region.tagStart() + block * region.block();
    }
}
