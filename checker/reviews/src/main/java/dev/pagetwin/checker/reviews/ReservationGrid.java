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
 * The blocks that allocations of every order need, and those that each formula of {@link BlockReservation} reserves.
 * The result can depend on an allocation's position: which page of a block holds its first page's tags.
 */
public final class ReservationGrid {
    private static final List<Integer> BLOCK_SIZES = List.of(1, 2, 3, 4, 8, 16, 32);

    private static final List<Integer> BLOCK_SIZES_OF_UNALIGNED_REGION = List.of(1, 2, 3);

    private static final int ORDERS = 11;

    private ReservationGrid() {}

    /** The allocations of one order that give the same result. {@code reserved} has an element for each formula. */
    public record Row(
            int regionStart,
            int pagesPerBlock,
            int order,
            List<Integer> positions,
            boolean holdsAtEveryPosition,
            int neededBlocks,
            List<Reserved> reserved) {}

    private record Outcome(int needed, List<Reserved> reserved) {}

    public static List<Row> rows() {
        List<Row> rows = new ArrayList<>();
        BLOCK_SIZES.forEach(size -> rows.addAll(rowsFor(/* regionStart= */ 0, size)));
        BLOCK_SIZES_OF_UNALIGNED_REGION.forEach(size -> rows.addAll(rowsFor(BlockReservation.UNALIGNED_START, size)));
        return rows;
    }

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

    private static Map<Outcome, SortedSet<Integer>> positionsByOutcome(int regionStart, int pagesPerBlock, int order) {
        int pages = 1 << order;
        int dataPagesPerBlock = Region.RATIO * pagesPerBlock;
        // An outcome depends only on the offset among a block's data pages, which repeats after at most
        // dataPagesPerBlock allocations. The room for one more makes up for aligning the first.
        int end = regionStart + pages + pages * dataPagesPerBlock;
        // The region must also contain the last allocation, which may begin just before "end".
        int regionPages = end + pages - regionStart;
        Region region = BlockReservation.region(regionStart, regionPages, pagesPerBlock);
        Map<Outcome, SortedSet<Integer>> outcomes = new LinkedHashMap<>();
        Set<Integer> seenOffsets = new HashSet<>();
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
