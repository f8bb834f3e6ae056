package dev.pagetwin.checker.reviews;

import dev.pagetwin.checker.reviews.BlockReservation.Reserved;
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

/**
 * Builds a table that shows, for allocations of every order, how many blocks of tag storage are needed, and how many
 * each formula of {@link BlockReservation} reserves.
 *
 * <p>A <em>region</em> is a range of data pages, with the <em>tag storage pages</em> that hold their tags. Each tag
 * storage page covers 32 data pages ({@link Region#RATIO}). A <em>block</em> is one or more tag storage pages.
 *
 * <p>The result can depend on an allocation's <em>position</em>: which page of a block holds the tags of the
 * allocation's first page. With blocks of 2 pages and a region at PFN 0, an allocation at PFN 0 has position 0, at PFN
 * 32 position 1, and at PFN 64 position 0 again.
 */
public final class ReservationGrid {
    /** The block sizes for a region at PFN 0, in tag storage pages. */
    private static final List<Integer> BLOCK_SIZES = List.of(1, 2, 3, 4, 8, 16, 32);

    /** The block sizes for a region at {@link BlockReservation#UNALIGNED_START}. */
    private static final List<Integer> BLOCK_SIZES_OF_UNALIGNED_REGION = List.of(1, 2, 3);

    /** The table has the orders 0 to 10. */
    private static final int ORDERS = 11;

    private ReservationGrid() {}

    /**
     * One row of the table. It stands for the allocations of one order that give the same result.
     *
     * @param regionStart the region's first data PFN
     * @param pagesPerBlock the tag storage pages in a block
     * @param positions the positions that give this result
     * @param holdsAtEveryPosition whether all positions give this result
     * @param neededBlocks the number of blocks that are really needed
     * @param reserved the reservation made by each of the {@link BlockReservation#FORMULAS}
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

    /** The table of results for every order and every position of an allocation, with several block sizes. */
    public static List<Row> rows() {
        List<Row> rows = new ArrayList<>();
        BLOCK_SIZES.forEach(size -> rows.addAll(rowsFor(/* regionStart= */ 0, size)));
        BLOCK_SIZES_OF_UNALIGNED_REGION.forEach(size -> rows.addAll(rowsFor(BlockReservation.UNALIGNED_START, size)));
        return rows;
    }

    /** The rows for one region start and block size: for each order, one row for each distinct outcome. */
    private static List<Row> rowsFor(int regionStart, int pagesPerBlock) {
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

    /** Tries the naturally aligned allocations of this order. Returns each distinct outcome, with its positions. */
    private static Map<Outcome, SortedSet<Integer>> positionsByOutcome(int regionStart, int pagesPerBlock, int order) {
        int pages = 1 << order;
        int dataPagesPerBlock = Region.RATIO * pagesPerBlock;
        // An outcome depends only on the allocation's offset among the data pages that one block covers. These offsets
        // repeat after at most dataPagesPerBlock consecutive allocations, so it is enough to try that many. The room
        // for one more allocation makes up for aligning the first.
        int end = regionStart + pages + pages * dataPagesPerBlock;
        // The region must also contain the last allocation, which may begin just before "end".
        int regionPages = end + pages - regionStart;
        Region region = BlockReservation.region(regionStart, regionPages, pagesPerBlock);
        Map<Outcome, SortedSet<Integer>> outcomes = new LinkedHashMap<>();
        Set<Integer> seenOffsets = new HashSet<>();
        // Round the start up to a multiple of the allocation's size.
        int firstAligned = Math.ceilDiv(regionStart, pages) * pages;
        for (int first = firstAligned; first < end; first += pages) {
            int offset = (first - regionStart) % dataPagesPerBlock;
            boolean isNewOffset = seenOffsets.add(offset);
            if (isNewOffset) {
                int position = offset / Region.RATIO;
                outcomes.computeIfAbsent(outcomeOf(region, first, pages), _ -> new TreeSet<>())
                        .add(position);
            }
        }
        return outcomes;
    }

    private static Outcome outcomeOf(Region region, int firstPfn, int pages) {
        int neededBlocks = Blocks.of(region, firstPfn, pages).count();
        List<Reserved> reserved = BlockReservation.FORMULAS.stream()
                .map(formula -> formula.reservationFor(region, firstPfn, pages))
                .toList();
        return new Outcome(neededBlocks, reserved);
    }
}
