package dev.pagetwin.checker.reviews.report;

import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.reviews.Review;
import dev.pagetwin.checker.reviews.ReviewAnswerer.Answer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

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
        return ReviewJson.document(this);
    }
}
