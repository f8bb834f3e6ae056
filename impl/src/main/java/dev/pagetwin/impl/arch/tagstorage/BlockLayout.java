package dev.pagetwin.impl.arch.tagstorage;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.TagRegion;
import dev.pagetwin.spec.id.PfnNo;
import java.util.function.Function;

/**
 * Knows which blocks of tag storage hold the tags of which pages. The layout comes from firmware's {@link TagRegion}s,
 * and never changes.
 */
public final class BlockLayout {
    private static final int NO_REGION = -1;

    private final TagRegion[] regions;

    private final BlockRange[] blockRanges;

    /** The index in {@link #regions} of each data frame, or {@link #NO_REGION}. Empty without dynamic tag storage. */
    private final int[] regionOfFrame;

    /** The block that each frame of tag storage lies in; {@link Ids#NO_PFN} for other frames. */
    private final @PfnNo int[] blockOfFrame;

    /** The block of each data page, which spares single pages the divisions. {@link Ids#NO_PFN} under a variant. */
    private final @PfnNo int[] blockOfPage;

    public interface BlockTest {
        /** {@code pagesInBlock} pages of the range have their tags in the block. */
        boolean passes(@PfnNo int block, int pagesInBlock);
    }

    interface BlockAction {
        /** {@code pagesInBlock} pages of the range have their tags in the block. */
        void apply(@PfnNo int block, int pagesInBlock);
    }

    BlockLayout(Geometry geometry, Function<TagRegion, BlockRange> range) {
        regions = geometry.regions().toArray(new TagRegion[0]);
        blockRanges = geometry.regions().stream().map(range).toArray(BlockRange[]::new);
        int frameCount = regions.length == 0 ? 0 : geometry.frames();
        regionOfFrame = new int[frameCount];
        blockOfFrame = new @PfnNo int[frameCount];
        blockOfPage = new @PfnNo int[frameCount];
        for (int i = 0; i < frameCount; i++) {
            blockOfPage[i] = Ids.NO_PFN;
            regionOfFrame[i] = NO_REGION;
            blockOfFrame[i] = Ids.NO_PFN;
        }
        for (int regionIndex = 0; regionIndex < regions.length; regionIndex++) {
            TagRegion region = regions[regionIndex];
            BlockRange blocks = blockRanges[regionIndex];
            for (int page = region.memStart(); page < region.memStart() + region.memPages(); page++) {
                regionOfFrame[page] = regionIndex;
                if (blocks.getClass() == BlockRange.class && blocks.fits(page, /* pages= */ 1)) {
                    blockOfPage[page] = Ids.pfn(blocks.start(blocks.first(page)));
                }
            }
            for (int i = 0; i < region.tagPages(); i++) {
                int frame = region.tagStart() + i;
                int framesPerBlock = region.block();
                int offsetInBlock = i % framesPerBlock;
                blockOfFrame[frame] = Ids.pfn(frame - offsetInBlock);
            }
        }
    }

    boolean isDataPage(@PfnNo int pfn) {
        return regionOfFrame[pfn] != NO_REGION;
    }

    @PfnNo
    int blockAround(@PfnNo int frame) {
        return blockOfFrame[frame];
    }

    /** The one block of a single page, or {@link Ids#NO_PFN} if only {@link #allBlocksPass} can tell. */
    @PfnNo
    int soleBlock(@PfnNo int pfn, int pages) {
        return pages == 1 ? blockOfPage[pfn] : Ids.NO_PFN;
    }

    boolean isInBlock(int frame, @PfnNo int block) {
        return frame < blockOfFrame.length && blockOfFrame[frame] == block;
    }

    /**
     * Tests, in order, the blocks that hold the tags of {@code pages} pages from {@code pfn}. The pages may span
     * several regions. Stops and returns false if a block fails the test, or if a page has no block.
     */
    boolean allBlocksPass(@PfnNo int pfn, int pages, BlockTest test) {
        for (int nextPage = pfn; nextPage < pfn + pages; ) {
            int regionIndex = regionOfFrame[nextPage];
            if (regionIndex == NO_REGION) {
                return false;
            }
            int regionEnd = regions[regionIndex].memStart() + regions[regionIndex].memPages();
            int pagesInRegion = Math.min(pfn + pages, regionEnd) - nextPage;
            BlockRange range = blockRanges[regionIndex];
            boolean regionHasAllBlocks = range.fits(nextPage, pagesInRegion);
            if (!regionHasAllBlocks) {
                return false;
            }
            // BlockRange numbers the blocks of a region from 0, whereas the test gets a block's first PFN.
            int firstNumber = range.first(nextPage);
            for (int number = firstNumber; number < firstNumber + range.count(nextPage, pagesInRegion); number++) {
                int blockPfn = range.start(number);
                boolean isBeyondMemory = blockPfn >= blockOfFrame.length;
                if (isBeyondMemory) {
                    return false;
                }
                int pagesInBlock = range.users(nextPage, pagesInRegion, number);
                if (!test.passes(Ids.pfn(blockPfn), pagesInBlock)) {
                    return false;
                }
            }
            nextPage += pagesInRegion;
        }
        return true;
    }

    void forEachBlock(@PfnNo int pfn, int pages, BlockAction action) {
        allBlocksPass(pfn, pages, (block, pagesInBlock) -> {
            action.apply(block, pagesInBlock);
            return true;
        });
    }

    /**
     * Among the blocks of these pages, the block that follows the block {@code after}, or the first block if that is
     * {@link Ids#NO_PFN}. Returns {@link Ids#NO_PFN} if no block follows.
     */
    @PfnNo
    int nextBlock(@PfnNo int pfn, int pages, @PfnNo int after) {
        // The two variables are arrays so that the lambda can assign to them.
        int[] found = {Ids.NO_PFN};
        boolean[] wantsNextBlock = {after == Ids.NO_PFN};
        allBlocksPass(pfn, pages, (block, pagesInBlock) -> {
            if (wantsNextBlock[0]) {
                found[0] = block;
                return false;
            }
            wantsNextBlock[0] = block == after;
            return true;
        });
        return Ids.pfn(found[0]);
    }
}
