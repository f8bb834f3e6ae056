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
 * Checks the arithmetic of the arm64 series for dynamic tag storage. Each version has a {@link Formula} for the blocks
 * that an allocation reserves, which this class compares with those really needed, for a few {@link #questions}.
 */
public final class BlockReservation {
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

    /** A region that starts here is unaligned, since each tag storage page covers 32 data pages. */
    static final int UNALIGNED_START = Region.RATIO / 2;

    private BlockReservation() {}

    public record Formula(String name, Function<TagRegion, BlockRange> rangeFactory) {
        public BlockRange rangeIn(Region region) {
            return rangeFactory.apply(Reference.region(region));
        }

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

    /** Counts blocks: those reserved, those needed but not reserved, and those reserved but not needed. */
    public record Reserved(int blocks, int missing, int surplus) {
        public boolean isExact() {
            return missing == 0 && surplus == 0;
        }
    }

    /** A review question about one allocation. The region's start and size are those of its data pages. */
    public record Question(
            String question, int regionStart, int regionPages, int pagesPerBlock, int order, int firstPfn) {
        private Region region() {
            return BlockReservation.region(regionStart, regionPages, pagesPerBlock);
        }

        private int pages() {
            return 1 << order;
        }

        public int neededPages() {
            return pagesPerBlock * Blocks.of(region(), firstPfn, pages()).count();
        }

        public Reserved reservationBy(Formula formula) {
            return formula.reservationFor(region(), firstPfn, pages());
        }

        public int pagesPastEnd(Formula formula) {
            Region region = region();
            BlockRange range = formula.rangeIn(region);
            int blockAfterLast = range.first(firstPfn) + range.count(firstPfn, pages());
            int endOfReservation = range.start(blockAfterLast);
            int endOfTagStorage = region.tagStart() + region.tagPages();
            return Math.max(endOfReservation - endOfTagStorage, 0);
        }
    }

    /** The first question comes from the review of v2. */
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
        int blocks = Math.ceilDiv(pages, dataPagesPerBlock);
        int tagStart = start + pages;
        int tagPages = blocks * pagesPerBlock;
        return new Region(start, pages, tagStart, tagPages, pagesPerBlock, Region.RATIO);
    }
}
