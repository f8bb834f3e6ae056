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

/** Tables of the tag storage that allocations need, with a column for what each formula reserves. */
final class ReservationTables {
    private ReservationTables() {}

    /** A line for each question, in pages. */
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

    /** In blocks. Consecutive orders with one outcome share a line. */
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

    /** The column "first tag page" lists the positions for which the line holds. */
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

    private static Table tableWithFormulas(String... headings) {
        List<String> columns = new ArrayList<>(List.of(headings));
        columns.add(">needed");
        BlockReservation.FORMULAS.forEach(formula -> columns.add(formula.name()));
        return new Table(columns.toArray(String[]::new));
    }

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
     * {@code 4 (-1,+2)} is 4 reserved, 1 missing and 2 not needed. {@code scale} is the pages in a block, or 1 to print
     * blocks.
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
