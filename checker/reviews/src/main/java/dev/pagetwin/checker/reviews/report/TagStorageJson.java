package dev.pagetwin.checker.reviews.report;

import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.reviews.BlockReservation;
import dev.pagetwin.checker.reviews.BlockReservation.Formula;
import dev.pagetwin.checker.reviews.BlockReservation.Question;
import dev.pagetwin.checker.reviews.BlockReservation.Reserved;
import dev.pagetwin.checker.reviews.ReservationGrid.Row;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The JSON form of a {@link TagStorageReport}. */
final class TagStorageJson {
    private TagStorageJson() {}

    static Record document(TagStorageReport report) {
        return new Document(
                /* command= */ "review",
                /* review= */ BlockReservation.NAME,
                report.verdict().name().toLowerCase(Locale.ROOT),
                report.questions().stream().map(QuestionJson::of).toList(),
                report.grid().stream().map(RowJson::of).toList(),
                report.race().stream()
                        .map(row -> new RaceJson(row.handling(), ReviewJson.AnswerJson.of(row.answer())))
                        .toList());
    }

    private record Document(
            String command,
            String review,
            String verdict,
            List<QuestionJson> questions,
            List<RowJson> grid,
            List<RaceJson> race) {}

    private record RaceJson(String copy, @Json.Inline ReviewJson.AnswerJson answer) {}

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
