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

/**
 * The JSON form of a {@link TagStorageReport}, the review of a patch series that lends <em>tag storage</em> (the memory
 * for MTE tags) to data pages. A <em>region</em> is a range of data pages together with their tag storage, which is
 * reserved in <em>blocks</em> of one or more pages. Each version of the series has a <em>formula</em> for the blocks
 * that an allocation must reserve. The report compares each formula with what is really needed.
 *
 * <p>The names of the records' components are the JSON keys. {@code @Json.Inline} puts the entries of a component
 * directly into the enclosing object.
 */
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

    /**
     * The whole report.
     *
     * @param questions a few example allocations
     * @param grid the allocations of all orders, for several block sizes
     * @param race the results for a race, in which mprotect tags a page while migration is about to copy it
     */
    private record Document(
            String command,
            String review,
            String verdict,
            List<QuestionJson> questions,
            List<RowJson> grid,
            List<RaceJson> race) {}

    /**
     * One way to handle the race, and the result of checking it.
     *
     * @param copy what the page copy does with the tags
     */
    private record RaceJson(String copy, @Json.Inline ReviewJson.AnswerJson answer) {}

    /**
     * One example allocation of 2^order pages.
     *
     * @param start the first PFN of the region
     * @param block the pages in a block
     * @param first the first PFN of the allocation
     * @param needed the pages of tag storage that are really needed
     * @param formulas the pages that each formula reserves, by the formula's name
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
     * One row of the grid: allocations of 2^order pages that all give the same result.
     *
     * @param start the first PFN of the region
     * @param block the pages in a block
     * @param tagPages the pages of a block, counted from 0, in which the tags of these allocations begin
     * @param needed the blocks that are really needed
     * @param formulas the blocks that each formula reserves, by the formula's name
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
     * What one formula reserves. A question counts in pages, and a row of the grid counts in blocks.
     *
     * @param missing how much is needed but not reserved
     * @param surplus how much is reserved but not needed
     * @param beyond the pages reserved past the end of the region's tag storage; null in the grid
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
