package dev.pagetwin.checker.reviews.report;

import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.report.CexJson;
import dev.pagetwin.checker.reviews.Concern;
import dev.pagetwin.checker.reviews.ReviewAnswerer.Answer;
import java.util.List;
import java.util.Locale;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The JSON form of a {@link ReviewReport}. */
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

    /** {@code others} has the answers for the alternatives. */
    private record Document(
            String command,
            String review,
            String verdict,
            boolean interrupted,
            List<QuestionJson> questions,
            List<AnswerJson> proposals,
            List<AnswerJson> others) {}

    private record QuestionJson(@Json.Inline AnswerJson answer, String question, String property) {}

    /** {@code looked} counts the states visited, or the steps that were replayed or taken at random. */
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
