package dev.pagetwin.checker.reviews.report;

import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.report.CexJson;
import dev.pagetwin.checker.reviews.Concern;
import dev.pagetwin.checker.reviews.Review;
import dev.pagetwin.checker.reviews.ReviewAnswerer.Answer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The results of a {@link Review}: an answer to each question for the series and for each proposal, and one for each
 * preset for each alternative.
 */
public record ReviewReport(
        Review review,
        List<Answer> series,
        List<List<Answer>> proposals,
        List<List<Answer>> alternatives,
        boolean interrupted) {
    /** The proposals do not count. */
    public Verdict verdict() {
        List<Answer> answers = Stream.concat(
                        series.stream(), alternatives.stream().flatMap(List::stream))
                .toList();
        boolean foundBug = answers.stream().anyMatch(Answer::foundBug);
        boolean complete = answers.stream().allMatch(Answer::isComplete);
        return ReviewVerdicts.ofReview(interrupted, foundBug, complete);
    }

    public String sentence() {
        if (interrupted) {
            long answered = series.stream()
                    .filter(answer -> answer.foundBug() || answer.isComplete())
                    .count();
            return "interrupted, with " + answered + " of " + Phrases.count(series.size(), "question") + " about "
                    + review.postedSeries().name() + " answered";
        }
        List<String> parts = new ArrayList<>();
        parts.add(failureSummary(series));
        proposals.forEach(answers -> parts.add(failureSummary(answers)));
        alternatives.forEach(answers -> parts.add(passSummary(answers)));
        return String.join("; ", parts);
    }

    private static String failureSummary(List<Answer> answers) {
        long failures = answers.stream().filter(Answer::foundBug).count();
        return String.format(
                Locale.ROOT,
                "%s fails %d of %s",
                answers.get(0).design().name(),
                failures,
                Phrases.count(answers.size(), "question"));
    }

    private static String passSummary(List<Answer> answers) {
        boolean passesAll = answers.stream().map(ReviewVerdicts::ofAnswer).allMatch(Verdict.PASS::equals);
        return answers.get(0).design().name() + (passesAll ? " passes all" : " does not pass all");
    }

    public Record json() {
        return new Document(
                /* command= */ "review",
                review.name(),
                verdict().name().toLowerCase(Locale.ROOT),
                interrupted,
                review.concerns().stream().map(this::questionJson).toList(),
                flatten(proposals),
                flatten(alternatives));
    }

    private QuestionJson questionJson(Concern concern) {
        // The answers are in the order of the questions.
        Answer answer = series.get(review.concerns().indexOf(concern));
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
