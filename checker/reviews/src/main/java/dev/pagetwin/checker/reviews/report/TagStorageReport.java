package dev.pagetwin.checker.reviews.report;

import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.report.Table;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.reviews.BlockReservation;
import dev.pagetwin.checker.reviews.BlockReservation.Question;
import dev.pagetwin.checker.reviews.BlockReservation.Reserved;
import dev.pagetwin.checker.reviews.CopyRace;
import dev.pagetwin.checker.reviews.ReservationGrid.Row;
import java.util.ArrayList;
import java.util.List;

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
        lines.addAll(ReservationTables.ofQuestions(questions).lines(colours));
        lines.add("");
        lines.add("Blocks needed and reserved for 2^order aligned pages");
        lines.addAll(ReservationTables.ofGrid(grid).lines(colours));
        lines.add("");
        return lines;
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
        return TagStorageJson.document(this);
    }
}
