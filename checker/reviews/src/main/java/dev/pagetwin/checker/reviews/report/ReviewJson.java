package dev.pagetwin.checker.reviews.report;

import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.report.CexJson;
import dev.pagetwin.checker.reviews.Concern;
import dev.pagetwin.checker.reviews.ReviewAnswerer.Answer;
import java.util.List;
import java.util.Locale;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The JSON form of a {@link ReviewReport}, which answers reviewers' questions about a kernel patch series. The names of
 * the records' components are the JSON keys. {@code @Json.Inline} puts the entries of a component directly into the
 * enclosing object.
 */
final class ReviewJson {
    private ReviewJson() {}

    static Record document(ReviewReport report) {
        return new Document(
                /* command= */ "review",
                report.review().name(),
                report.verdict().name().toLowerCase(Locale.ROOT),
                report.interrupted(),
                report.review().concerns().stream()
                        .map(concern -> questionJson(report, concern))
                        .toList(),
                flatten(report.proposals()),
                flatten(report.alternatives()));
    }

    private static QuestionJson questionJson(ReviewReport report, Concern concern) {
        // The answers are in the order of the questions.
        Answer answer = report.series().get(report.review().concerns().indexOf(concern));
        return new QuestionJson(AnswerJson.of(answer), concern.question(), concern.property());
    }

    private static List<AnswerJson> flatten(List<List<Answer>> answersByDesign) {
        return answersByDesign.stream()
                .flatMap(List::stream)
                .map(AnswerJson::of)
                .toList();
    }

    /**
     * The whole report.
     *
     * @param questions the answers for the posted series, or for the variant that a question needs
     * @param proposals the answers for the fixes that were proposed in the review
     * @param others the answers for the alternatives, which should have no bug at all
     */
    private record Document(
            String command,
            String review,
            String verdict,
            boolean interrupted,
            List<QuestionJson> questions,
            List<AnswerJson> proposals,
            List<AnswerJson> others) {}

    /** A question with its answer. {@code property} names the invariant that the question is about. */
    private record QuestionJson(@Json.Inline AnswerJson answer, String question, String property) {}

    /**
     * The JSON of one answer.
     *
     * @param looked the states visited, or the steps that were replayed or taken at random
     * @param answer PASS, FAIL or INCONCLUSIVE
     */
    record AnswerJson(
            String design,
            String preset,
            long looked,
            String answer,
            @Nullable CexJson counterexample) {
        static AnswerJson of(Answer answer) {
            Counterexample cex = answer.counterexample();
            return new AnswerJson(
                    answer.design().name(),
                    answer.preset().name(),
                    answer.explored(),
                    ReviewVerdicts.ofAnswer(answer).name(),
                    cex == null ? null : CexJson.of(cex));
        }
    }
}
