package dev.pagetwin.checker.reviews.report;

import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.common.report.Table;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.reviews.BlockReservation;
import dev.pagetwin.checker.reviews.BlockReservation.Formula;
import dev.pagetwin.checker.reviews.BlockReservation.Question;
import dev.pagetwin.checker.reviews.BlockReservation.Reserved;
import dev.pagetwin.checker.reviews.CopyRace;
import dev.pagetwin.checker.reviews.ReservationGrid.Row;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Formats the review of dynamic tag storage: the arithmetic of {@code BlockReservation}, and the {@code CopyRace}. */
public record TagStorageReport(List<Question> questions, List<Row> grid, List<CopyRace> race, boolean interrupted) {
    public Verdict verdict() {
        boolean foundBug = !isEveryReservationExact()
                || race.stream().anyMatch(row -> row.answer().foundBug());
        boolean complete = race.stream().allMatch(row -> row.answer().isComplete());
        return ReviewVerdicts.ofReview(interrupted, foundBug, complete);
    }

    private boolean isEveryReservationExact() {
        List<Reserved> reservations = new ArrayList<>();
        grid.forEach(row -> reservations.addAll(row.reserved()));
        for (Question question : questions) {
            BlockReservation.FORMULAS.forEach(formula -> reservations.add(question.reservationBy(formula)));
        }
        return reservations.stream().allMatch(Reserved::isExact);
    }

    /** Formats the questions in pages, and the grid in blocks. */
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

    /** A line for each question, in pages. */
    private Table questionTable() {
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
    private Table gridTable() {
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

    public List<String> raceLines(Colours colours) {
        List<String> lines = new ArrayList<>(Wrap.words("", CopyRace.QUESTION));
        lines.addAll(raceTable().lines(colours));
        lines.addAll(Wrap.words(
                "",
                "v3 saves them by PFN too, but restores them before it marks the page as having tag storage. "
                        + "In the model, saving by PFN is atomic and cannot fail."));
        return lines;
    }

    private Table raceTable() {
        Table table = new Table("the copy", "result", "");
        for (CopyRace row : race) {
            Verdict verdict = ReviewVerdicts.ofAnswer(row.answer());
            table.row(row.handling(), verdict.name(), evidenceOf(row));
        }
        return table;
    }

    private static String evidenceOf(CopyRace row) {
        Counterexample cex = row.answer().counterexample();
        if (cex == null) {
            return Phrases.count(row.answer().explored(), "state") + " of "
                    + row.answer().preset().name();
        }
        return Phrases.count(cex.steps().size(), "step") + " break "
                + String.join(", ", cex.divergence().broken());
    }

    public String sentence() {
        List<String> parts = new ArrayList<>(interrupted ? List.of("interrupted") : List.of());
        for (int i = 0; i < BlockReservation.FORMULAS.size(); i++) {
            parts.add(BlockReservation.FORMULAS.get(i).name() + " " + formulaSummary(i));
        }
        return String.join("; ", parts);
    }

    private String formulaSummary(int formulaIndex) {
        // A row has one reservation for each formula, in the order of FORMULAS.
        List<Reserved> reservations =
                grid.stream().map(row -> row.reserved().get(formulaIndex)).toList();
        long tooFew =
                reservations.stream().filter(reserved -> reserved.missing() > 0).count();
        long tooMany =
                reservations.stream().filter(reserved -> reserved.surplus() > 0).count();
        if (tooFew + tooMany == 0) {
            return "reserves what is needed in all " + grid.size() + " rows";
        }
        return "reserves too many in " + tooMany + ", too few in " + tooFew + " of " + grid.size() + " rows";
    }

    public Record json() {
        return new Document(
                /* command= */ "review",
                /* review= */ BlockReservation.NAME,
                verdict().name().toLowerCase(Locale.ROOT),
                questions.stream().map(QuestionJson::of).toList(),
                grid.stream().map(RowJson::of).toList(),
                race.stream()
                        .map(row -> new RaceJson(row.handling(), ReviewReport.AnswerJson.of(row.answer())))
                        .toList());
    }

    private record Document(
            String command,
            String review,
            String verdict,
            List<QuestionJson> questions,
            List<RowJson> grid,
            List<RaceJson> race) {}

    private record RaceJson(String copy, @Json.Inline ReviewReport.AnswerJson answer) {}

    /**
     * {@code start} and {@code first} are the first PFNs of the region and the allocation. {@code block} and the counts
     * are in pages.
     */
    private record QuestionJson(
            String question,
            int start,
            int block,
            int order,
            int first,
            int needed,
            @Json.Inline Map<String, ReservedJson> formulas) {
        static QuestionJson of(Question question) {
            Map<String, ReservedJson> formulas = new LinkedHashMap<>();
            for (Formula formula : BlockReservation.FORMULAS) {
                formulas.put(formula.name(), ReservedJson.inPages(question, formula));
            }
            return new QuestionJson(
                    question.question(),
                    question.regionStart(),
                    question.pagesPerBlock(),
                    question.order(),
                    question.firstPfn(),
                    question.neededPages(),
                    formulas);
        }
    }

    /**
     * {@code block} is in pages, and {@code needed} and {@code formulas} in blocks. {@code tagPages} are the positions,
     * from 0.
     */
    private record RowJson(
            int start,
            int block,
            int order,
            List<Integer> tagPages,
            int needed,
            @Json.Inline Map<String, ReservedJson> formulas) {
        static RowJson of(Row row) {
            Map<String, ReservedJson> formulas = new LinkedHashMap<>();
            // A row has one reservation for each formula, in the order of FORMULAS.
            for (int i = 0; i < row.reserved().size(); i++) {
                formulas.put(
                        BlockReservation.FORMULAS.get(i).name(),
                        ReservedJson.inBlocks(row.reserved().get(i)));
            }
            return new RowJson(
                    row.regionStart(), row.pagesPerBlock(), row.order(), row.positions(), row.neededBlocks(), formulas);
        }
    }

    /**
     * A question counts in pages, and the grid in blocks. {@code beyond} is past the region's tag storage; null in the
     * grid.
     */
    private record ReservedJson(
            int reserved,
            int missing,
            int surplus,
            @Json.OmitNull @Nullable Integer beyond) {
        static ReservedJson inBlocks(Reserved reserved) {
            return new ReservedJson(reserved.blocks(), reserved.missing(), reserved.surplus(), /* beyond= */ null);
        }

        static ReservedJson inPages(Question question, Formula formula) {
            Reserved reserved = question.reservationBy(formula);
            int pagesPerBlock = question.pagesPerBlock();
            return new ReservedJson(
                    reserved.blocks() * pagesPerBlock,
                    reserved.missing() * pagesPerBlock,
                    reserved.surplus() * pagesPerBlock,
                    question.pagesPastEnd(formula));
        }
    }
}
