package dev.pagetwin.checker.reviews.report;

import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.report.Table;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Reviewed;
import dev.pagetwin.checker.reviews.BlockReservation;
import dev.pagetwin.checker.reviews.BlockReservation.Formula;
import dev.pagetwin.checker.reviews.BlockReservation.Question;
import dev.pagetwin.checker.reviews.BlockReservation.Reserved;
import dev.pagetwin.checker.reviews.CopyRace;
import dev.pagetwin.checker.reviews.ReservationGrid.Row;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Formats the review of the Linux patch series "dynamic tag storage", as text and as JSON. The series lets <em>tag
 * storage</em>, the memory for MTE tags, hold data while no tags need it. The review has two parts.
 *
 * <p>The first part checks arithmetic. A <em>region</em> is a range of data pages together with their tag storage,
 * which is reserved in <em>blocks</em> of one or more pages. Each version of the series has a <em>formula</em> for the
 * blocks that an allocation must reserve. The review compares the formula's result with the blocks that are really
 * needed.
 *
 * <p>The second part is about a race. While a page migrates, mprotect may give it tags, although its destination has no
 * tag storage. The model checker tests several ways in which the page copy could handle those tags.
 *
 * @param questions a few example allocations, each with a question about it
 * @param grid a table of allocations of all orders, for several block sizes
 * @param race the result for each way to handle the race
 * @param interrupted whether the review was stopped before its end
 */
public record TagStorageReport(List<Question> questions, List<Row> grid, List<CopyRace> race, boolean interrupted) {
    /** PASS if every formula reserves exactly the blocks needed, and every way to handle the race passes. */
    public Verdict verdict() {
        // An answer is the model checker's result. It has a counterexample if the checker has found a bug, and is
        // complete if the search has covered all states.
        boolean foundBug = !isEveryReservationExact()
                || race.stream().anyMatch(row -> row.answer().counterexample() != null);
        boolean complete = race.stream().allMatch(row -> row.answer().isComplete());
        return ReviewReport.verdict(interrupted, new Reviewed(foundBug, complete));
    }

    private boolean isEveryReservationExact() {
        List<Reserved> reservations = new ArrayList<>();
        grid.forEach(row -> reservations.addAll(row.reserved()));
        for (Question question : questions) {
            BlockReservation.FORMULAS.forEach(formula -> reservations.add(question.reserved(formula)));
        }
        return reservations.stream().allMatch(Reserved::isExact);
    }

    /** Formats the review questions (in pages), then the grid (in blocks). Neither needs a search. */
    public List<String> reservationLines(Colours colours) {
        List<String> lines = new ArrayList<>();
        lines.add("Pages of tag storage needed and reserved; (+2): two too many, (-2): two too few");
        lines.addAll(questionTable().lines(colours));
        lines.add("");
        lines.add("Blocks needed and reserved for 2^order aligned pages");
        lines.addAll(gridTable().lines(colours));
        lines.add("");
        return lines;
    }

    /** Formats the race: its question, the result for each way to handle it, and a note on version 3 of the series. */
    public List<String> raceLines(Colours colours) {
        List<String> lines = new ArrayList<>(Wrap.words("", CopyRace.QUESTION));
        lines.addAll(raceTable().lines(colours));
        // The note is about the tags. Version 3 saves them in a table indexed by PFN, as one of the ways above does.
        lines.addAll(Wrap.words(
                "",
                "v3 saves them by PFN too, but restores them before it marks the page as having tag storage. "
                        + "In the model, saving by PFN is atomic and cannot fail."));
        return lines;
    }

    private Table raceTable() {
        Table table = new Table("the copy", "result", "");
        for (CopyRace row : race) {
            table.row(row.handling(), ReviewReport.verdictName(row.answer()), evidenceOf(row));
        }
        return table;
    }

    /** The number of states searched or, if a bug was found, its number of steps and the invariants that it breaks. */
    private static String evidenceOf(CopyRace row) {
        Counterexample cex = row.answer().counterexample();
        if (cex == null) {
            // A preset is the named configuration of the machine that was searched.
            return Phrases.count(row.answer().explored(), "state") + " of "
                    + row.answer().preset().name();
        }
        return Phrases.count(cex.steps().size(), "step") + " break "
                + String.join(", ", cex.divergence().broken());
    }

    /** The table with a line for each question, counted in pages. */
    private Table questionTable() {
        Table table = tableWithFormulas("question");
        for (Question question : questions) {
            List<Object> cells = new ArrayList<>(List.of(question.question(), question.neededPages()));
            for (Formula formula : BlockReservation.FORMULAS) {
                Reserved reserved = question.reserved(formula);
                // A formula that reserves too much may run past the end of the region's tag storage.
                int pagesPastEnd = question.pagesPastEnd(formula);
                String pastEndNote = pagesPastEnd == 0 ? "" : ", " + pagesPastEnd + " past the end";
                int pagesPerBlock = question.pagesPerBlock();
                cells.add(reservationText(reserved, pagesPerBlock, pastEndNote));
            }
            table.row(cells.toArray());
        }
        return table;
    }

    /**
     * The table of the grid, counted in blocks. Consecutive orders with the same outcome share a line.
     *
     * <p>The outcome can depend on an allocation's <em>position</em>: the page of a block, counted from 0, in which its
     * tags begin. The column "first tag page" lists the positions for which a line holds.
     */
    private Table gridTable() {
        Table table = tableWithFormulas("region starts", ">block", ">order", "first tag page");
        for (int i = 0; i < grid.size(); i++) {
            Row row = grid.get(i);
            int firstOrder = row.order();
            // Skip the following rows that share this line.
            while (i + 1 < grid.size() && sameOutcome(row, grid.get(i + 1))) {
                i++;
            }
            int lastOrder = grid.get(i).order();
            String regionStart = row.regionStart() == 0 ? "aligned" : row.regionStart() + " pages on";
            String orders = firstOrder == lastOrder ? String.valueOf(firstOrder) : firstOrder + "-" + lastOrder;
            String positions = row.holdsAtEveryPosition() ? "any" : commaSeparated(row.positions());
            List<Object> cells =
                    new ArrayList<>(List.of(regionStart, row.pagesPerBlock(), orders, positions, row.neededBlocks()));
            for (Reserved reserved : row.reserved()) {
                cells.add(reservationText(reserved, /* scale= */ 1, /* pastEndNote= */ ""));
            }
            table.row(cells.toArray());
        }
        return table;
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
    private static boolean sameOutcome(Row row, Row next) {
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

    /** The summary line. */
    public String sentence() {
        List<String> parts = new ArrayList<>(interrupted ? List.of("interrupted") : List.of());
        for (int i = 0; i < BlockReservation.FORMULAS.size(); i++) {
            int formulaIndex = i;
            // A row has one reservation for each formula, in the order of FORMULAS.
            long tooFew = grid.stream()
                    .filter(row -> row.reserved().get(formulaIndex).missing() > 0)
                    .count();
            long tooMany = grid.stream()
                    .filter(row -> row.reserved().get(formulaIndex).surplus() > 0)
                    .count();
            String summary = tooFew + tooMany == 0
                    ? "reserves what is needed in all " + grid.size() + " rows"
                    : "reserves too many in " + tooMany + ", too few in " + tooFew + " of " + grid.size() + " rows";
            parts.add(BlockReservation.FORMULAS.get(formulaIndex).name() + " " + summary);
        }
        return String.join("; ", parts);
    }

    /** The report as JSON. */
    public Record json() {
        return TagStorageJson.document(this);
    }
}
