package dev.pagetwin.impl.arch.tagstorage;

import dev.pagetwin.impl.TagRegion;

/**
 * The block arithmetic of the tag storage reuse patch series, for 2^order aligned pages. The block count depends only
 * on the order, all blocks get the same number of references, and only the first is validated
 * ({@code tag_storage_find_block}).
 */
public abstract class RfcBlockRange extends BlockRange {
    protected RfcBlockRange(TagRegion region) {
        super(region);
    }

    /** The number of tag storage pages for an aligned range of data pages. */
    protected final int tagPages(int pages) {
        return Math.max(pages / region().ratio(), 1);
    }

    @Override
    public final int count(int pfn, int pages) {
        return count(pages);
    }

    /** The number of tag storage blocks to reserve for 2^order pages. */
    protected abstract int count(int pages);

    @Override
    public final int users(int pfn, int pages, int block) {
        boolean reserved = block >= first(pfn) && block < first(pfn) + count(pages);
        return reserved ? (int) Math.min(pages, region().span()) : 0;
    }

    @Override
    public final boolean fits(int pfn, int pages) {
        return region().holds(pfn) && region().hasBlock(first(pfn));
    }

    private static int divideRoundingUp(int number, int divisor) {
        return (number + divisor - 1) / divisor;
    }

    /** RFC v1 and v2: as many blocks as there are tag pages, whatever a block's size. */
    public static final class V2 extends RfcBlockRange {
        public V2(TagRegion region) {
            super(region);
        }

        @Override
        protected int count(int pages) {
            return tagPages(pages);
        }
    }

    /** The fix proposed by the author in review of RFC v2: tag pages divided by the block size, rounded up. */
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
     * RFC v3: {@code order_to_num_blocks} is as in {@link Reply}, but the loop bound is not multiplied by the block
     * size, so the block count is used as a page count.
     */
    public static final class V3 extends RfcBlockRange {
        public V3(TagRegion region) {
            super(region);
        }

        @Override
        protected int count(int pages) {
            int blocks = divideRoundingUp(tagPages(pages), region().block());
            return divideRoundingUp(blocks, region().block());
        }
    }
}
