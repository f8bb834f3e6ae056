package dev.pagetwin.checker.reviews;

import dev.pagetwin.checker.model.design.Reference;
import dev.pagetwin.impl.TagRegion;
import dev.pagetwin.impl.arch.tagstorage.BlockRange;
import dev.pagetwin.impl.arch.tagstorage.RfcBlockRange;
import dev.pagetwin.spec.tagstorage.Blocks;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/**
 * Checks the arithmetic of the arm64 patch series for dynamic tag storage. That series lends the RAM that holds MTE
 * tags to programs, and reserves it again when a tagged page needs it.
 *
 * <p>A <em>region</em> is a range of data pages, with the <em>tag storage pages</em> that hold their tags. Each tag
 * storage page covers 32 data pages ({@link Region#RATIO}). Tag storage is reserved in <em>blocks</em> of one or more
 * such pages.
 *
 * <p>When 2^order data pages are allocated, the kernel computes the range of blocks to reserve. Each version of the
 * series has its own {@link Formula} for that. This class compares what each formula reserves with what is really
 * needed, for a few single allocations ({@link #questions}). {@link ReservationGrid} does so for all orders.
 */
public final class BlockReservation {
    /** The name of this check on the command line. */
    public static final String NAME = "tag-storage";

    /**
     * The formulas to compare. "v2" and "v3" are versions of the series. "reply" is the fix that was suggested in the
     * review of v2. "ours" is pagetwin's own implementation.
     */
    public static final List<Formula> FORMULAS = List.of(
            new Formula("v2", RfcBlockRange.V2::new),
            new Formula("reply", RfcBlockRange.Reply::new),
            new Formula("v3", RfcBlockRange.V3::new),
            new Formula("ours", BlockRange::new));

    /** PFN 16. A region that starts here is unaligned, since each tag storage page covers 32 data pages. */
    static final int UNALIGNED_START = Region.RATIO / 2;

    private BlockReservation() {}

    /**
     * A named formula for the range of tag blocks to reserve.
     *
     * @param rangeFactory creates the object that computes the formula for a region
     */
    public record Formula(String name, Function<TagRegion, BlockRange> rangeFactory) {
        /** The object that computes this formula for a region. */
        public BlockRange rangeIn(Region region) {
            // Reference.region() converts the specification's Region into the implementation's TagRegion.
            return rangeFactory.apply(Reference.region(region));
        }

        /** Compares the blocks that this formula reserves for an allocation with the blocks that it needs. */
        public Reserved reservationFor(Region region, int firstPfn, int pages) {
            BlockRange range = rangeIn(region);
            int firstBlock = range.first(firstPfn);
            int blockCount = range.count(firstPfn, pages);
            // The sets name a block by its first PFN.
            Set<Integer> reserved = new HashSet<>();
            for (int i = 0; i < blockCount; i++) {
                int pfnOfBlock = range.start(firstBlock + i);
                reserved.add(pfnOfBlock);
            }
            // Blocks.of() is the specification's answer: the blocks that are really needed.
            Set<Integer> needed =
                    new HashSet<>(Blocks.of(region, firstPfn, pages).starts());
            Set<Integer> missing = new HashSet<>(needed);
            Set<Integer> surplus = new HashSet<>(reserved);
            surplus.removeAll(needed);
            missing.removeAll(reserved);
            return new Reserved(reserved.size(), missing.size(), surplus.size());
        }
    }

    /**
     * The accuracy of a reservation.
     *
     * @param blocks blocks reserved
     * @param missing blocks needed but not reserved
     * @param surplus blocks reserved but not needed
     */
    public record Reserved(int blocks, int missing, int surplus) {
        /** Whether exactly the needed blocks are reserved. */
        public boolean isExact() {
            return missing == 0 && surplus == 0;
        }
    }

    /**
     * A review question about one allocation.
     *
     * @param regionStart the region's first data PFN
     * @param regionPages the number of data pages in the region
     * @param pagesPerBlock the tag storage pages in a block
     * @param firstPfn the allocation's first PFN
     */
    public record Question(
            String question, int regionStart, int regionPages, int pagesPerBlock, int order, int firstPfn) {
        private Region region() {
            return BlockReservation.region(regionStart, regionPages, pagesPerBlock);
        }

        private int pages() {
            return 1 << order;
        }

        /** How many pages of tag storage are needed. */
        public int neededPages() {
            return pagesPerBlock * Blocks.of(region(), firstPfn, pages()).count();
        }

        /** The reservation that a formula makes for this allocation. */
        public Reserved reservationBy(Formula formula) {
            return formula.reservationFor(region(), firstPfn, pages());
        }

        /** How many of the pages that a formula reserves lie beyond the end of the region's tag storage. */
        public int pagesPastEnd(Formula formula) {
            Region region = region();
            BlockRange range = formula.rangeIn(region);
            int blockAfterLast = range.first(firstPfn) + range.count(firstPfn, pages());
            int endOfReservation = range.start(blockAfterLast);
            int endOfTagStorage = region.tagStart() + region.tagPages();
            return Math.max(endOfReservation - endOfTagStorage, 0);
        }
    }

    /** The questions. The first comes from the review of v2. */
    public static List<Question> questions() {
        return List.of(
                new Question(
                        "Order 6, blocks of 2 pages: how many pages?",
                        /* regionStart= */ 0,
                        /* regionPages= */ 1024,
                        /* pagesPerBlock= */ 2,
                        /* order= */ 6,
                        /* firstPfn= */ 0),
                new Question(
                        "Order 7, blocks of 2 pages: are they enough?",
                        /* regionStart= */ 0,
                        /* regionPages= */ 1024,
                        /* pagesPerBlock= */ 2,
                        /* order= */ 7,
                        /* firstPfn= */ 0),
                new Question(
                        "Order 6, blocks of 3 pages, at page 64: are they enough?",
                        /* regionStart= */ 0,
                        /* regionPages= */ 1024,
                        /* pagesPerBlock= */ 3,
                        /* order= */ 6,
                        /* firstPfn= */ 64),
                new Question(
                        "Order 5 at page 32, the region starts at page 16: enough?",
                        /* regionStart= */ UNALIGNED_START,
                        /* regionPages= */ 1024,
                        /* pagesPerBlock= */ 1,
                        /* order= */ 5,
                        /* firstPfn= */ 32),
                new Question(
                        "Order 9, blocks of 2 pages, at the region's end: past it?",
                        /* regionStart= */ 0,
                        /* regionPages= */ 1024,
                        /* pagesPerBlock= */ 2,
                        /* order= */ 9,
                        /* firstPfn= */ 512));
    }

    /** A region of data pages, followed by just enough blocks of tag storage. */
    static Region region(int start, int pages, int pagesPerBlock) {
        int dataPagesPerBlock = Region.RATIO * pagesPerBlock;
        // Round up.
        int blocks = Math.ceilDiv(pages, dataPagesPerBlock);
        int tagStart = start + pages;
        int tagPages = blocks * pagesPerBlock;
        return new Region(start, pages, tagStart, tagPages, pagesPerBlock, Region.RATIO);
    }
}
