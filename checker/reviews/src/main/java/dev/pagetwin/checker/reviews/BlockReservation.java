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
 * Checks the arithmetic of the arm64 patch series for dynamic tag storage. That series lends the RAM that holds MTE
 * tags to programs, and reserves it again when a tagged page needs it.
 *
 * <p>A <em>region</em> is a range of data pages, with the <em>tag storage pages</em> that hold their tags. Each tag
 * storage page covers 32 data pages ({@link Region#RATIO}). Tag storage is reserved in <em>blocks</em> of one or more
 * such pages.
 *
 * <p>When 2^order data pages are allocated, the kernel computes the range of blocks to reserve. Each version of the
 * series has its own {@link Formula} for that. This class compares what each formula reserves with what is really
 * needed: for a few single allocations ({@link #questions}), and in a table for all orders and positions ({@link
 * #grid}).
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

    /** The block sizes that {@link #grid} tries for a region at PFN 0, in tag storage pages. */
    private static final List<Integer> BLOCK_SIZES = List.of(1, 2, 3, 4, 8, 16, 32);

    /** The block sizes that {@link #grid} tries for a region at {@link #UNALIGNED_START}. */
    private static final List<Integer> BLOCK_SIZES_OF_UNALIGNED_REGION = List.of(1, 2, 3);

    /** A first PFN for a region that is not a multiple of 32, the number of data pages per tag storage page. */
    private static final int UNALIGNED_START = Region.RATIO / 2;

    /** {@link #grid} tries the orders 0 to 10. */
    private static final int ORDERS = 11;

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
        public Reserved reserved(Region region, int firstPfn, int pages) {
            BlockRange range = rangeIn(region);
            Set<Integer> reserved = new HashSet<>();
            // The formula gives the number of the first block and a count. start() turns a block number into a PFN.
            for (int i = 0; i < range.count(firstPfn, pages); i++) {
                int blockNumber = range.first(firstPfn) + i;
                reserved.add(range.start(blockNumber));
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
        public Reserved reserved(Formula formula) {
            return formula.reserved(region(), firstPfn, pages());
        }

        /** How many of the pages that a formula reserves lie beyond the end of the region's tag storage. */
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
     * One row of {@link #grid}. It stands for the allocations of one order that give the same result.
     *
     * <p>The result can depend on an allocation's <em>position</em>: which page of a block holds the tags of the
     * allocation's first page. With blocks of 2 pages and a region at PFN 0, an allocation at PFN 0 has position 0, at
     * PFN 32 position 1, and at PFN 64 position 0 again.
     *
     * @param regionStart the region's first data PFN
     * @param pagesPerBlock the tag storage pages in a block
     * @param positions the positions that give this result
     * @param holdsAtEveryPosition whether all positions give this result
     * @param neededBlocks the number of blocks that are really needed
     * @param reserved the reservation made by each of the {@link #FORMULAS}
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

    /** The table of results for every order and every position of an allocation, with several block sizes. */
    public static List<Row> grid() {
        List<Row> rows = new ArrayList<>();
        BLOCK_SIZES.forEach(size -> rows.addAll(rows(/* regionStart= */ 0, size)));
        BLOCK_SIZES_OF_UNALIGNED_REGION.forEach(size -> rows.addAll(rows(UNALIGNED_START, size)));
        return rows;
    }

    /** The rows for one region start and block size: for each order, one row for each distinct outcome. */
    private static List<Row> rows(int regionStart, int pagesPerBlock) {
        List<Row> rows = new ArrayList<>();
        for (int order = 0; order < ORDERS; order++) {
            Map<Outcome, SortedSet<Integer>> outcomes = positionsByOutcome(regionStart, pagesPerBlock, order);
            for (Map.Entry<Outcome, SortedSet<Integer>> entry : outcomes.entrySet()) {
                Outcome outcome = entry.getKey();
                List<Integer> positions = List.copyOf(entry.getValue());
                boolean everywhere = outcomes.size() == 1;
                rows.add(new Row(
                        regionStart,
                        pagesPerBlock,
                        order,
                        positions,
                        everywhere,
                        outcome.needed(),
                        outcome.reserved()));
            }
        }
        rows.sort(Comparator.comparing(Row::order)
                .thenComparing(row -> row.positions().get(0)));
        return rows;
    }

    /**
     * Tries the naturally aligned allocations of this order. Returns each distinct outcome, with the positions that
     * give it. {@link Row} explains positions.
     */
    private static Map<Outcome, SortedSet<Integer>> positionsByOutcome(int regionStart, int pagesPerBlock, int order) {
        int pages = 1 << order;
        int dataPagesPerBlock = Region.RATIO * pagesPerBlock;
        // An outcome depends only on the allocation's offset among the data pages that one block covers. These offsets
        // repeat after at most dataPagesPerBlock consecutive allocations, so it is enough to try that many. The room
        // for one more allocation makes up for aligning the first.
        int end = regionStart + pages + pages * dataPagesPerBlock;
        // The region must also contain the last allocation, which may begin just before "end".
        int regionPages = end + pages - regionStart;
        Region region = region(regionStart, regionPages, pagesPerBlock);
        Map<Outcome, SortedSet<Integer>> outcomes = new LinkedHashMap<>();
        Set<Integer> seenOffsets = new HashSet<>();
        // Round the start up to a multiple of the allocation's size.
        int firstAligned = (regionStart + pages - 1) / pages * pages;
        for (int first = firstAligned; first < end; first += pages) {
            int offset = (first - regionStart) % dataPagesPerBlock;
            boolean isNewOffset = seenOffsets.add(offset);
            if (isNewOffset) {
                int firstPfn = first;
                Outcome outcome = new Outcome(
                        Blocks.of(region, first, pages).count(),
                        FORMULAS.stream()
                                .map(formula -> formula.reserved(region, firstPfn, pages))
                                .toList());
                int position = offset / Region.RATIO;
                outcomes.computeIfAbsent(outcome, key -> new TreeSet<>()).add(position);
            }
        }
        return outcomes;
    }

    /** A region of data pages, followed by just enough blocks of tag storage. */
    private static Region region(int start, int pages, int pagesPerBlock) {
        int dataPagesPerBlock = Region.RATIO * pagesPerBlock;
        // Round up.
        int blocks = (pages + dataPagesPerBlock - 1) / dataPagesPerBlock;
        int tagStart = start + pages;
        int tagPages = blocks * pagesPerBlock;
        return new Region(start, pages, tagStart, tagPages, pagesPerBlock, Region.RATIO);
    }
}
