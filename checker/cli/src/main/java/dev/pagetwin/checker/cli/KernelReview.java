package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.common.report.Table;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.reviews.Answers.Answer;
import dev.pagetwin.checker.reviews.Concern;
import dev.pagetwin.checker.reviews.Review;
import dev.pagetwin.checker.reviews.report.ReviewReport;
import dev.pagetwin.checker.reviews.report.ReviewReport.AnswerJson;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A kernel's answers to the questions of a review, beside the model's.
 *
 * @param model an answer for each question of the review
 * @param tests the comment of each begins with its question, which the model need not have
 */
record KernelReview(Review review, List<Answer> model, List<Litmus> tests) {
    /** In the comment of a test that asks less than its question. */
    private static final String IN_PART = "In part:";

    static Path directory(Review review) {
        return Counterexamples.directory().resolve("litmus").resolve(review.name());
    }

    static String question(Litmus test) {
        return test.question().replaceFirst("\\?.*", "?");
    }

    /** Adds the table to the results of the tests. Their verdict stays. */
    RunResult combinedWith(RunResult kernel) {
        Table table = new Table("question", "model", "kernel");
        List<QuestionJson> rows = new ArrayList<>();
        for (Litmus test : tests) {
            Answer modelled = modelled(test);
            String answer = answer(test, kernel);
            boolean partial = test.question().contains(IN_PART);
            table.row(
                    question(test),
                    modelled == null ? "-" : ReviewReport.word(modelled),
                    answer + (partial ? " (in part)" : ""));
            rows.add(new QuestionJson(
                    question(test), modelled == null ? null : AnswerJson.of(modelled), answer, partial, test.name()));
        }
        List<String> lines = new ArrayList<>(table.lines(Colours.PLAIN));
        lines.addAll(List.of(
                "", "The model is of the series " + review.series().name() + ". Only the kernel decides the verdict."));
        lines.addAll(ReviewReport.rest(review, "PASS of the model"));
        lines.add("");
        lines.addAll(kernel.summary());
        Document json = new Document(review.name(), rows, kernel.json());
        return new RunResult(
                kernel.tests(), lines, kernel.conclusion(), json, kernel.html(), kernel.hasCompleteReport());
    }

    private @Nullable Answer modelled(Litmus test) {
        int index = review.concerns().stream().map(Concern::question).toList().indexOf(question(test));
        return index < 0 ? null : model.get(index);
    }

    /** A claim that cannot be judged has a result of its own, FILE:LINE. A test after an interrupt has none. */
    private static String answer(Litmus test, RunResult kernel) {
        List<Verdict> verdicts = kernel.tests().stream()
                .filter(result -> (result.name() + ":").startsWith(test.name() + ":"))
                .map(TestResult::verdict)
                .toList();
        return Verdict.worstOf(verdicts).name();
    }

    private record Document(
            String review,
            List<QuestionJson> questions,
            @Json.Inline @Nullable Record kernel) {}

    private record QuestionJson(
            String question, @Nullable AnswerJson model, String kernel, boolean partial, String test) {}
}
