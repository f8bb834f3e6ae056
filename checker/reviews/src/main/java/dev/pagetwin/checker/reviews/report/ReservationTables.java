package dev.pagetwin.checker.reviews.report;

import dev.pagetwin.checker.common.report.Table;
import dev.pagetwin.checker.reviews.BlockReservation;
import dev.pagetwin.checker.reviews.BlockReservation.Formula;
import dev.pagetwin.checker.reviews.BlockReservation.Question;
import dev.pagetwin.checker.reviews.BlockReservation.Reserved;
import dev.pagetwin.checker.reviews.ReservationGrid.Row;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Two tables that compare how much memory for MTE tags an allocation needs with how much a patch series reserves. That
 * memory, <em>tag storage</em>, is reserved in <em>blocks</em> of one or more pages. Each version of the series has its
 * own <em>formula</em> for the blocks to reserve, and gets a column. A <em>region</em> is a range of data pages
 * together with their tag storage.
 */
final class ReservationTables {
    private ReservationTables() {}

    /** A table with a line for each question, which is about one example allocation. Counts in pages. */
    static Table ofQuestions(List<Question> questions) {
        Table table = tableWithFormulas("question");
        for (Question question : questions) {
            List<Object> cells = new ArrayList<>(List.of(question.question(), question.neededPages()));
            for (Formula formula : BlockReservation.FORMULAS) {
                Reserved reserved = question.reservationBy(formula);
                // A formula that reserves too much may run past the end of the region's tag storage.
                int pagesPastEnd = question.pagesPastEnd(formula);
                String pastEndNote = pagesPastEnd == 0 ? "" : ", " + pagesPastEnd + " past the end";
                cells.add(reservationText(reserved, /* scale= */ question.pagesPerBlock(), pastEndNote));
            }
            table.row(cells.toArray());
        }
        return table;
    }

    /** A table of allocations of all orders, counted in blocks. Consecutive orders with one outcome share a line. */
    static Table ofGrid(List<Row> grid) {
        Table table = tableWithFormulas("region starts", ">block", ">order", "first tag page");
        int first = 0;
        while (first < grid.size()) {
            int last = first;
            while (last + 1 < grid.size() && canShareLine(grid.get(first), grid.get(last + 1))) {
                last++;
            }
            table.row(gridCells(grid.get(first), grid.get(last).order()));
            first = last + 1;
        }
        return table;
    }

    /**
     * The line for the orders from the row's own up to {@code lastOrder}.
     *
     * <p>The outcome can depend on an allocation's <em>position</em>: the page of a block, counted from 0, in which its
     * tags begin. The column "first tag page" lists the positions for which the line holds.
     */
    private static Object[] gridCells(Row row, int lastOrder) {
        String regionStart = row.regionStart() == 0 ? "aligned" : row.regionStart() + " pages on";
        String orders = row.order() == lastOrder ? String.valueOf(lastOrder) : row.order() + "-" + lastOrder;
        String positions = row.holdsAtEveryPosition() ? "any" : commaSeparated(row.positions());
        List<Object> cells =
                new ArrayList<>(List.of(regionStart, row.pagesPerBlock(), orders, positions, row.neededBlocks()));
        for (Reserved reserved : row.reserved()) {
            cells.add(reservationText(reserved, /* scale= */ 1, /* pastEndNote= */ ""));
        }
        return cells.toArray();
    }

    /**
     * A table with the given columns, a column for the storage needed, and a column for each formula. A leading
     * {@code >} aligns a column right.
     */
    private static Table tableWithFormulas(String... headings) {
        List<String> columns = new ArrayList<>(List.of(headings));
        columns.add(">needed");
        BlockReservation.FORMULAS.forEach(formula -> columns.add(formula.name()));
        return new Table(columns.toArray(String[]::new));
    }

    /**
     * Whether two rows can share a line. They must differ only in the allocation order, and each must be valid for
     * every position of the allocation.
     */
    private static boolean canShareLine(Row row, Row next) {
        return row.holdsAtEveryPosition()
                && next.holdsAtEveryPosition()
                && row.regionStart() == next.regionStart()
                && row.pagesPerBlock() == next.pagesPerBlock()
                && row.neededBlocks() == next.neededBlocks()
                && row.reserved().equals(next.reserved());
    }

    private static String commaSeparated(List<Integer> numbers) {
        return numbers.stream().map(String::valueOf).collect(Collectors.joining(", "));
    }

    /**
     * Formats a reservation, such as {@code 4 (-1,+2)}: 4 reserved, 1 needed but missing, and 2 not needed.
     *
     * @param scale the number of pages in a block, to print pages; or 1, to print blocks
     */
    private static String reservationText(Reserved reserved, int scale, String pastEndNote) {
        String number = String.valueOf(reserved.blocks() * scale);
        if (reserved.isExact()) {
            return number + pastEndNote;
        }
        List<String> errors = new ArrayList<>();
        if (reserved.missing() != 0) {
            errors.add("-" + reserved.missing() * scale);
        }
        if (reserved.surplus() != 0) {
            errors.add("+" + reserved.surplus() * scale);
        }
        return number + " (" + String.join(",", errors) + pastEndNote + ")";
    }
}
