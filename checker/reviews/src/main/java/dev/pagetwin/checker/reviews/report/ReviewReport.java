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
 * The results of a {@link Review}, with their verdict and summary. A review checks reviewers' questions about a kernel
 * patch series on a model of that series. A <em>design</em> is such a model, and a <em>preset</em> is a small machine
 * on which a design is searched. An {@link Answer} is the result of one search or replay: it has a counterexample if a
 * bug was found, and is complete if all states were covered.
 *
 * @param series the answer to each question, for the posted series or the variant that the question needs
 * @param proposals for each fix that was proposed in the review, the answer to each question
 * @param alternatives for each design that should have no bug at all, the answer for each preset
 * @param interrupted whether the review was interrupted
 */
public record ReviewReport(
        Review review,
        List<Answer> series,
        List<List<Answer>> proposals,
        List<List<Answer>> alternatives,
        boolean interrupted) {
    /**
     * The overall verdict, for which the proposals do not count. An interrupted review is INCONCLUSIVE. Otherwise the
     * verdict is FAIL if any answer has a counterexample, INCONCLUSIVE if any answer is incomplete, and else PASS.
     */
    public Verdict verdict() {
        List<Answer> answers = Stream.concat(
                        series.stream(), alternatives.stream().flatMap(List::stream))
                .toList();
        boolean foundBug = answers.stream().anyMatch(Answer::foundBug);
        boolean complete = answers.stream().allMatch(Answer::isComplete);
        return ReviewVerdicts.ofReview(interrupted, foundBug, complete);
    }

    /** The summary, which follows the verdict on the last line. */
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

    /** Counts the failing answers, as in "NAME fails 3 of 13 questions". NAME is the design of the first answer. */
    private static String failureSummary(List<Answer> answers) {
        long failures = answers.stream().filter(Answer::foundBug).count();
        return String.format(
                Locale.ROOT,
                "%s fails %d of %s",
                answers.get(0).design().name(),
                failures,
                Phrases.count(answers.size(), "question"));
    }

    /** Says whether all of one design's answers pass, as in "NAME passes all". */
    private static String passSummary(List<Answer> answers) {
        boolean passesAll = answers.stream().map(ReviewVerdicts::ofAnswer).allMatch(Verdict.PASS::equals);
        return answers.get(0).design().name() + (passesAll ? " passes all" : " does not pass all");
    }

    /** The report as JSON. */
    public Record json() {
        return ReviewJson.document(this);
    }
}
