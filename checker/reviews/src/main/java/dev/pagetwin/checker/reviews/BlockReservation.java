package dev.pagetwin.checker.reviews;

import dev.pagetwin.checker.model.design.Reference;
import dev.pagetwin.impl.TagRegion;
import dev.pagetwin.impl.arch.tagstorage.BlockRange;
import dev.pagetwin.impl.arch.tagstorage.RfcBlockRange;
import dev.pagetwin.spec.tagstorage.Blocks;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * Checks the arithmetic of the dynamic tag storage patch series. The MTE tags of a <em>region</em> of data pages live
 * in tag storage pages, each of which covers {@link Region#RATIO} data pages. Tag storage is reserved in
 * <em>blocks</em> of one or more such pages.
 *
 * <p>When 2^order data pages are allocated, the kernel computes the range of blocks to reserve. Each version of the
 * series has its own {@link Formula} for that. This class compares what each formula reserves with what is really
 * needed: for a few single allocations ({@link #questions}), and for all orders and positions ({@link #grid}).
 */
public final class BlockReservation {
    /** The name on the command line. */
    public static final String NAME = "tag-storage";

    /**
     * The formulas of version 2 of the series, of the fix that was suggested in a reply during its review, of version
     * 3, and of pagetwin's own implementation.
     */
    public static final List<Formula> FORMULAS = List.of(
            new Formula("v2", RfcBlockRange.V2::new),
            new Formula("reply", RfcBlockRange.Reply::new),
            new Formula("v3", RfcBlockRange.V3::new),
            new Formula("ours", BlockRange::new));

    /** The block sizes of the grid, in tag storage pages. */
    private static final List<Integer> BLOCK_SIZES = List.of(1, 2, 3, 4, 8, 16, 32);

    private static final List<Integer> BLOCK_SIZES_OF_UNALIGNED_REGION = List.of(1, 2, 3);

    /** The first PFN of a region that starts in the middle of what one tag storage page would cover. */
    private static final int UNALIGNED_START = Region.RATIO / 2;

    /** The grid has the orders 0 to 10. */
    private static final int ORDERS = 11;

    private BlockReservation() {}

    /**
     * A named formula for the range of tag blocks to reserve.
     *
     * @param rangeFactory creates the object that computes the formula for a region
     */
    public record Formula(String name, Function<TagRegion, BlockRange> rangeFactory) {
        /** Applies the formula to a tag storage region. */
        public BlockRange rangeIn(Region region) {
            return rangeFactory.apply(Reference.region(region));
        }

        /** Compares the blocks reserved for these pages with the blocks needed. */
        public Reserved reserved(Region region, int first, int pages) {
            BlockRange range = rangeIn(region);
            Set<Integer> reserved = new HashSet<>();
            // The formula gives the number of the first block and a count. start() turns a block number into a PFN.
            for (int i = 0; i < range.count(first, pages); i++) {
                reserved.add(range.start(range.first(first) + i));
            }
            // Blocks.of() is the specification's answer: the blocks that are really needed.
            Set<Integer> needed = new HashSet<>(Blocks.of(region, first, pages).starts());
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
        public Reserved reserved(Formula formula) {
            return formula.reserved(region(), firstPfn, pages());
        }

        /** How many pages are reserved beyond the region's end. */
        public int pagesPastEnd(Formula formula) {
            Region region = region();
            BlockRange range = formula.rangeIn(region);
            // The PFN just after the last reserved block.
            int end = range.start(range.first(firstPfn) + range.count(firstPfn, pages()));
            int endOfTagStorage = region.tagStart() + region.tagPages();
            return Math.max(end - endOfTagStorage, 0);
        }
    }

    /**
     * One row of the comparison table.
     *
     * @param regionStart the region's first data PFN; only its offset within the span of one tag page matters
     * @param pagesPerBlock the tag storage pages in a block
     * @param positions the positions that give this result. A position is the index, within its block, of the tag
     *     storage page that covers the allocation's first page
     * @param holdsAtEveryPosition whether all positions give this result
     * @param neededBlocks the number of blocks that are really needed
     * @param reserved the reservation made by each formula
     */
    public record Row(
            int regionStart,
            int pagesPerBlock,
            int order,
            List<Integer> positions,
            boolean holdsAtEveryPosition,
            int neededBlocks,
            List<Reserved> reserved) {}

    /** The number of blocks that one allocation needs, and what each formula reserves for it. */
    private record Outcome(int needed, List<Reserved> reserved) {}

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

    /** Results for every order and aligned folio position, with several block sizes. */
    public static List<Row> grid() {
        List<Row> rows = new ArrayList<>();
        BLOCK_SIZES.forEach(block -> rows.addAll(rows(/* start= */ 0, block)));
        BLOCK_SIZES_OF_UNALIGNED_REGION.forEach(block -> rows.addAll(rows(UNALIGNED_START, block)));
        return rows;
    }

    /** The rows for one region start and block size: for each order, one row for each distinct outcome. */
    private static List<Row> rows(int start, int block) {
        List<Row> rows = new ArrayList<>();
        for (int order = 0; order < ORDERS; order++) {
            Map<Outcome, SortedSet<Integer>> outcomes = outcomesByPosition(start, block, order);
            for (Map.Entry<Outcome, SortedSet<Integer>> entry : outcomes.entrySet()) {
                Outcome outcome = entry.getKey();
                List<Integer> positions = List.copyOf(entry.getValue());
                boolean everywhere = outcomes.size() == 1;
                rows.add(new Row(start, block, order, positions, everywhere, outcome.needed(), outcome.reserved()));
            }
        }
        rows.sort(Comparator.comparing(Row::order)
                .thenComparing(row -> row.positions().get(0)));
        return rows;
    }

    /**
     * Tries an allocation of this order at every aligned position. Returns each distinct outcome, with the positions
     * that give it. A position is given as the index, within its block, of the tag storage page that covers the first
     * page.
     */
    private static Map<Outcome, SortedSet<Integer>> outcomesByPosition(int start, int block, int order) {
        int pages = 1 << order;
        int dataPagesPerBlock = Region.RATIO * block;
        // Only the offset of an allocation within its block's data pages matters. There are dataPagesPerBlock offsets,
        // so that many consecutive allocations meet every offset that can occur. One more allows for rounding up.
        int end = start + pages + pages * dataPagesPerBlock;
        Region region = region(start, end + pages - start, block);
        Map<Outcome, SortedSet<Integer>> outcomes = new LinkedHashMap<>();
        Set<Integer> seen = new HashSet<>();
        // Round the start up to a multiple of the allocation's size.
        int firstAligned = (start + pages - 1) / pages * pages;
        for (int first = firstAligned; first < end; first += pages) {
            int offset = (first - start) % dataPagesPerBlock;
            if (seen.add(offset)) {
                int firstPfn = first;
                Outcome outcome = new Outcome(
                        Blocks.of(region, first, pages).count(),
                        FORMULAS.stream()
                                .map(formula -> formula.reserved(region, firstPfn, pages))
                                .toList());
                outcomes.computeIfAbsent(outcome, key -> new TreeSet<>()).add(offset / Region.RATIO);
            }
        }
        return outcomes;
    }

    /** A region of data pages followed by just enough tag blocks. */
    private static Region region(int start, int pages, int block) {
        int dataPagesPerBlock = Region.RATIO * block;
        // Round up.
        int blocks = (pages + dataPagesPerBlock - 1) / dataPagesPerBlock;
        int tagStart = start + pages;
        int tagPages = blocks * block;
        return new Region(start, pages, tagStart, tagPages, block, Region.RATIO);
    }
}
