package dev.pagetwin.checker.reviews.report;

import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.reviews.BlockReservation;
import dev.pagetwin.checker.reviews.BlockReservation.Formula;
import dev.pagetwin.checker.reviews.BlockReservation.Question;
import dev.pagetwin.checker.reviews.BlockReservation.Reserved;
import dev.pagetwin.checker.reviews.BlockReservation.Row;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The JSON form of a {@link TagStorageReport}. The names of the records' components are the JSON keys.
 * {@code @Json.Inline} puts the entries of a component directly into the enclosing object.
 */
final class TagStorageJson {
    private TagStorageJson() {}

    static Record document(TagStorageReport report) {
        return new Document(
                "review",
                BlockReservation.NAME,
                report.verdict().name().toLowerCase(Locale.ROOT),
                report.questions().stream().map(QuestionJson::of).toList(),
                report.grid().stream().map(RowJson::of).toList(),
                report.race().stream()
                        .map(row -> new RaceJson(row.handling(), ReviewReport.AnswerJson.of(row.answer())))
                        .toList());
    }

    private record RaceJson(String copy, @Json.Inline ReviewReport.AnswerJson answer) {}

    private record Document(
            String command,
            String review,
            String verdict,
            List<QuestionJson> questions,
            List<RowJson> grid,
            List<RaceJson> race) {}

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
                formulas.put(
                        formula.name(),
                        ReservedJson.of(
                                question.reserved(formula), question.pagesPerBlock(), question.pagesPastEnd(formula)));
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

    private record RowJson(
            int start,
            int block,
            int order,
            List<Integer> tagPages,
            int needed,
            @Json.Inline Map<String, ReservedJson> formulas) {
        static RowJson of(Row row) {
            Map<String, ReservedJson> formulas = new LinkedHashMap<>();
            for (int i = 0; i < row.reserved().size(); i++) {
                formulas.put(
                        BlockReservation.FORMULAS.get(i).name(),
                        ReservedJson.of(row.reserved().get(i), /* scale= */ 1, /* beyond= */ null));
            }
            return new RowJson(
                    row.regionStart(), row.pagesPerBlock(), row.order(), row.positions(), row.neededBlocks(), formulas);
        }
    }

    /**
     * One formula's reservation, in pages for a question and in blocks for the grid. {@code beyond} is the number of
     * pages past the region's end, for a question only.
     */
    private record ReservedJson(
            int reserved,
            int missing,
            int surplus,
            @Json.OmitNull @Nullable Integer beyond) {
        static ReservedJson of(Reserved reserved, int scale, @Nullable Integer beyond) {
            return new ReservedJson(
                    reserved.blocks() * scale, reserved.missing() * scale, reserved.surplus() * scale, beyond);
        }
    }
}
