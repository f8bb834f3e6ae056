package dev.pagetwin.impl.arch.tagstorage;

import dev.pagetwin.impl.TagRegion;

/**
 * Computes which blocks of tag storage to reserve for 2^order aligned data pages, in the way of the RFC patch series
 * that lends arm64's tag storage to the page allocator. The series' mistakes are reproduced on purpose. Each nested
 * class is one version of the series.
 *
 * <p>A tag page stores the MTE tags of {@code region().ratio()} data pages. Tag pages are reserved in blocks of
 * {@code region().block()} pages.
 *
 * <p>For example, take 32 data pages per tag page, and 2 tag pages per block. Then 128 data pages need 4 tag pages,
 * which are 2 blocks. {@link V2} reserves 4 blocks, {@link Reply} reserves 2, and {@link V3} only 1.
 */
public abstract class RfcBlockRange extends BlockRange {
    protected RfcBlockRange(TagRegion region) {
        super(region);
    }

    protected final int tagPages(int pages) {
        return Math.max(pages / region().ratio(), 1);
    }

    /** The series computes the number of blocks from the size of the range alone, and ignores the PFN. */
    @Override
    public final int count(int pfn, int pages) {
        return count(pages);
    }

    protected abstract int count(int pages);

    /** The series takes equally many references on each reserved block. */
    @Override
    public final int users(int pfn, int pages, int block) {
        int firstBlock = first(pfn);
        boolean reserved = block >= firstBlock && block < firstBlock + count(pages);
        long dataPagesPerBlock = region().span();
        return reserved ? (int) Math.min(pages, dataPagesPerBlock) : 0;
    }

    /** Like {@code tag_storage_find_block}, checks only the range's first page and block. */
    @Override
    public final boolean fits(int pfn, int pages) {
        return region().holds(pfn) && region().hasBlock(first(pfn));
    }

    private static int divideRoundingUp(int number, int divisor) {
        return (number + divisor - 1) / divisor;
    }

    /** RFC v1 and v2 reserve one block for each tag page. That is too many if a block has several tag pages. */
    public static final class V2 extends RfcBlockRange {
        public V2(TagRegion region) {
            super(region);
        }

        @Override
        protected int count(int pages) {
            return tagPages(pages);
        }
    }

    /** The fix that the author proposed in a reply to a review of RFC v2: divide the tag pages by the block size. */
    public static final class Reply extends RfcBlockRange {
        public Reply(TagRegion region) {
            super(region);
        }

        @Override
        protected int count(int pages) {
            return divideRoundingUp(tagPages(pages), region().block());
        }
    }

    /**
     * RFC v3 reserves too few blocks. Its {@code order_to_num_blocks} counts the blocks as {@link Reply} does. But the
     * loop that reserves them mistakes this count for a number of tag pages, and so ends early.
     */
    public static final class V3 extends RfcBlockRange {
        public V3(TagRegion region) {
            super(region);
        }

        @Override
        protected int count(int pages) {
            int blocks = divideRoundingUp(tagPages(pages), region().block());
            // The loop covers only "blocks" tag pages, and advances by a whole block each time.
            return divideRoundingUp(blocks, region().block());
        }
    }
}
