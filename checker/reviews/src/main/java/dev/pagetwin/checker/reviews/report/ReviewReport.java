package dev.pagetwin.checker.reviews.report;

import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.report.CexJson;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Gaps;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Reviewed;
import dev.pagetwin.checker.reviews.Concern;
import dev.pagetwin.checker.reviews.Review;
import dev.pagetwin.checker.reviews.ReviewAnswerer.Answer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The results of a {@link Review}, which checks reviewers' questions about a kernel patch series on its model, and
 * their text and JSON forms.
 *
 * @param series the result for each review question, for the series as posted
 * @param proposals for each proposed fix, the result for each question
 * @param alternatives for each alternative design, the result for each preset
 * @param interrupted whether the review was interrupted
 */
public record ReviewReport(
        Review review,
        List<Answer> series,
        List<List<Answer>> proposals,
        List<List<Answer>> alternatives,
        boolean interrupted) {
    /**
     * INCONCLUSIVE after an interrupt. Else FAIL if the series or an alternative has a counterexample, and INCONCLUSIVE
     * if a search met a limit.
     */
    public Verdict verdict() {
        List<Answer> answers = Stream.concat(
                        series.stream(), alternatives.stream().flatMap(List::stream))
                .toList();
        boolean foundBug = answers.stream().anyMatch(answer -> answer.counterexample() != null);
        return verdict(interrupted, new Reviewed(foundBug, answers.stream().allMatch(Answer::isComplete)));
    }

    /**
     * The verdict of any review. An interrupt makes it INCONCLUSIVE even if it has found bugs: a series is expected to
     * have bugs, and the review's job is to answer all questions.
     */
    static Verdict verdict(boolean interrupted, Reviewed evidence) {
        // Gaps is the evidence that something was left untested, which gives INCONCLUSIVE.
        return ModelVerdicts.judge(interrupted ? new Gaps("review", "interrupted") : evidence)
                .verdict();
    }

    /** Formats one answer: its verdict, its question or preset, and the size of its counterexample or search. */
    public static List<String> answerLines(String subject, Answer answer, Colours colours) {
        Counterexample cex = answer.counterexample();
        String reason = answer.incompleteBecause();
        String evidence = Phrases.count(answer.explored(), "state");
        if (cex != null) {
            evidence = Phrases.count(cex.steps().size(), "step");
        } else if (reason != null) {
            evidence = reason;
        }
        return Wrap.words("  " + verdictName(answer) + "  ", subject + " (" + evidence + ")").stream()
                .map(line -> colours.verdict(verdictOf(answer), line))
                .toList();
    }

    /**
     * A footnote that says which answers were obtained with the fixed series instead of the posted series. Empty if all
     * answers are about the posted series.
     *
     * @param pass the word by which the report shows a passing answer
     */
    public static List<String> fixedSeriesFootnote(Review review, String pass) {
        List<Concern> withoutBug = review.concerns().stream()
                .filter(concern -> concern.bug() == null)
                .toList();
        List<String> presetsOfFixedSeries = withoutBug.stream()
                .filter(concern -> !concern.asPosted())
                .map(Concern::preset)
                .distinct()
                .toList();
        if (presetsOfFixedSeries.isEmpty()) {
            return List.of();
        }
        // If every passing answer comes from the fixed series, the footnote need not list the presets.
        boolean noneAsPosted = withoutBug.stream().noneMatch(Concern::asPosted);
        List<String> lines = new ArrayList<>(List.of(""));
        lines.addAll(Wrap.words(
                "",
                "Each " + pass + (noneAsPosted ? "" : " in " + String.join(" and ", presetsOfFixedSeries))
                        + " was obtained with "
                        + review.fixedSeries().name()
                        + ", the patch series with its bugs fixed, because a search stops at the first bug."));
        return lines;
    }

    /** PASS, FAIL or INCONCLUSIVE. */
    public static String verdictName(Answer answer) {
        return verdictOf(answer).name();
    }

    private static Verdict verdictOf(Answer answer) {
        boolean foundBug = answer.counterexample() != null;
        return ModelVerdicts.judge(new Reviewed(foundBug, answer.isComplete())).verdict();
    }

    /** The text after the verdict on the last line. */
    public String sentence() {
        if (interrupted) {
            long answered = series.stream()
                    .filter(answer -> answer.counterexample() != null || answer.isComplete())
                    .count();
            return "interrupted, with " + answered + " of " + Phrases.count(series.size(), "question") + " about "
                    + review.postedSeries().name() + " answered";
        }
        List<String> parts = new ArrayList<>();
        parts.add(failureCount(series));
        proposals.forEach(answers -> parts.add(failureCount(answers)));
        for (List<Answer> answers : alternatives) {
            boolean passesAll = answers.stream().allMatch(answer -> verdictOf(answer) == Verdict.PASS);
            parts.add(answers.get(0).design().name() + (passesAll ? " passes all" : " does not pass all"));
        }
        return String.join("; ", parts);
    }

    private static String failureCount(List<Answer> answers) {
        long failures = answers.stream()
                .filter(answer -> answer.counterexample() != null)
                .count();
        return String.format(
                Locale.ROOT,
                "%s fails %d of %s",
                answers.get(0).design().name(),
                failures,
                Phrases.count(answers.size(), "question"));
    }

    /** The report as JSON. */
    public Record json() {
        return new Document(
                "review",
                review.name(),
                verdict().name().toLowerCase(Locale.ROOT),
                interrupted,
                review.concerns().stream().map(this::json).toList(),
                proposals.stream().flatMap(List::stream).map(AnswerJson::of).toList(),
                alternatives.stream().flatMap(List::stream).map(AnswerJson::of).toList());
    }

    private record Document(
            String command,
            String review,
            String verdict,
            boolean interrupted,
            List<QuestionJson> questions,
            List<AnswerJson> proposals,
            List<AnswerJson> others) {}

    private QuestionJson json(Concern concern) {
        Answer answer = series.get(review.concerns().indexOf(concern));
        return new QuestionJson(AnswerJson.of(answer), concern.question(), concern.property());
    }

    private record QuestionJson(@Json.Inline AnswerJson answer, String question, String property) {}

    /** One answer, with its design, preset and counterexample. */
    public record AnswerJson(
            String design,
            String preset,
            long looked,
            String answer,
            @Nullable CexJson counterexample) {
        public static AnswerJson of(Answer answer) {
            Counterexample cex = answer.counterexample();
            return new AnswerJson(
                    answer.design().name(),
                    answer.preset().name(),
                    answer.explored(),
                    verdictName(answer),
                    cex == null ? null : CexJson.of(cex));
        }
    }
}
