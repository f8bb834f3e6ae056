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
 * The results of a {@link Review}, with their text and JSON forms. A review checks reviewers' questions about a kernel
 * patch series on a model of that series. A <em>design</em> is such a model, and a <em>preset</em> is a small machine
 * on which a design is searched. An {@link Answer} is the result of one search: it has a counterexample if a bug was
 * found, and is complete if all states were covered.
 *
 * @param series the answer to each question, for the series as posted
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
        boolean foundBug = answers.stream().anyMatch(answer -> answer.counterexample() != null);
        boolean complete = answers.stream().allMatch(Answer::isComplete);
        return verdict(interrupted, new Reviewed(foundBug, complete));
    }

    /**
     * The verdict rule that all review reports share. An interrupted review is INCONCLUSIVE even if it has found bugs,
     * because its purpose is to answer every question, and not just to find one bug.
     */
    static Verdict verdict(boolean interrupted, Reviewed evidence) {
        // Gaps is the evidence that something was left untested, which gives INCONCLUSIVE.
        return ModelVerdicts.judge(interrupted ? new Gaps("review", "interrupted") : evidence)
                .verdict();
    }

    /**
     * Formats one answer, such as {@code FAIL  Are the tags back? (9 steps)}.
     *
     * @param subject the question, or the name of the preset
     */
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
     * A footnote that says which answers are about the fixed series. A search stops at the first bug, so some questions
     * are checked on the series with its known bugs fixed. Empty if all answers are about the series as posted.
     *
     * @param pass the word by which the report shows a passing answer
     */
    public static List<String> fixedSeriesFootnote(Review review, String pass) {
        List<Concern> expectedToPass = review.concerns().stream()
                .filter(concern -> concern.bug() == null)
                .toList();
        List<String> presetsOfFixedSeries = expectedToPass.stream()
                .filter(concern -> !concern.asPosted())
                .map(Concern::preset)
                .distinct()
                .toList();
        if (presetsOfFixedSeries.isEmpty()) {
            return List.of();
        }
        // If every passing answer comes from the fixed series, the footnote need not list the presets.
        boolean allFromFixedSeries = expectedToPass.stream().noneMatch(Concern::asPosted);
        String inPresets = allFromFixedSeries ? "" : " in " + String.join(" and ", presetsOfFixedSeries);
        List<String> lines = new ArrayList<>(List.of(""));
        lines.addAll(Wrap.words(
                /* prefix= */ "",
                "Each " + pass + inPresets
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
        parts.add(failureSummary(series));
        proposals.forEach(answers -> parts.add(failureSummary(answers)));
        for (List<Answer> answers : alternatives) {
            boolean passesAll = answers.stream().allMatch(answer -> verdictOf(answer) == Verdict.PASS);
            parts.add(answers.get(0).design().name() + (passesAll ? " passes all" : " does not pass all"));
        }
        return String.join("; ", parts);
    }

    /** Says how many of one design's answers have a counterexample, as in "NAME fails 3 of 13 questions". */
    private static String failureSummary(List<Answer> answers) {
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
                /* command= */ "review",
                review.name(),
                verdict().name().toLowerCase(Locale.ROOT),
                interrupted,
                review.concerns().stream().map(this::questionJson).toList(),
                proposals.stream().flatMap(List::stream).map(AnswerJson::of).toList(),
                alternatives.stream().flatMap(List::stream).map(AnswerJson::of).toList());
    }

    /** The JSON of the report. The component names are the keys, and {@code others} holds the alternatives. */
    private record Document(
            String command,
            String review,
            String verdict,
            boolean interrupted,
            List<QuestionJson> questions,
            List<AnswerJson> proposals,
            List<AnswerJson> others) {}

    private QuestionJson questionJson(Concern concern) {
        Answer answer = series.get(review.concerns().indexOf(concern));
        return new QuestionJson(AnswerJson.of(answer), concern.question(), concern.property());
    }

    /** A question with its answer. {@code property} names the invariant that the question is about. */
    private record QuestionJson(@Json.Inline AnswerJson answer, String question, String property) {}

    /**
     * The JSON of one answer.
     *
     * @param looked the states visited, or the steps that were replayed or taken at random
     * @param answer PASS, FAIL or INCONCLUSIVE
     */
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
