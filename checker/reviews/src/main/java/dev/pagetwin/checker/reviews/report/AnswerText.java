package dev.pagetwin.checker.reviews.report;

import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.reviews.Concern;
import dev.pagetwin.checker.reviews.Review;
import dev.pagetwin.checker.reviews.ReviewAnswerer.Answer;
import java.util.ArrayList;
import java.util.List;

/** The lines that a {@link Review} prints while it runs. */
public final class AnswerText {
    private AnswerText() {}

    /** For example {@code FAIL Are the tags back? (9 steps)}. {@code subject} is the question, or the preset's name. */
    public static List<String> answerLines(String subject, Answer answer, Colours colours) {
        Verdict verdict = ReviewVerdicts.ofAnswer(answer);
        return Wrap.words("  " + verdict.name() + "  ", subject + " (" + evidenceOf(answer) + ")").stream()
                .map(line -> colours.verdict(verdict, line))
                .toList();
    }

    private static String evidenceOf(Answer answer) {
        Counterexample cex = answer.counterexample();
        if (cex != null) {
            return Phrases.count(cex.steps().size(), "step");
        }
        String whyIncomplete = answer.incompleteBecause();
        return whyIncomplete != null ? whyIncomplete : Phrases.count(answer.explored(), "state");
    }

    /**
     * Says which answers are about the fixed series; empty if none is. {@code pass} is the report's word for a pass.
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
}
