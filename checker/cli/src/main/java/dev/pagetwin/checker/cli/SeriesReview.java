package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.reviews.Review;
import dev.pagetwin.checker.reviews.ReviewAnswerer;
import dev.pagetwin.checker.reviews.ReviewAnswerer.Answer;
import dev.pagetwin.checker.reviews.report.AnswerText;
import dev.pagetwin.checker.reviews.report.ReviewReport;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs {@code pagetwin review} for one Linux patch series, and prints each answer as soon as it is known.
 *
 * <p>A {@link Review} lists the <em>concerns</em> that the reviewers raised, each as a question whether something can
 * go wrong. The answer is either a counterexample, or a search that has found none. The review also has three kinds of
 * {@link Design} (a Java model of the patches), which are checked in this order:
 * <ol>
 *   <li>the series as it was posted;
 *   <li>the fixes that reviewers proposed;
 *   <li>alternatives, which are expected to have no bugs.
 * </ol>
 */
final class SeriesReview {
    private final Review review;
    private final ReviewSession session;
    private final ReviewAnswerer answerer;

    SeriesReview(Review review, ReviewSession session) {
        this.review = review;
        this.session = session;
        this.answerer = session.newAnswerer();
    }

    ReviewReport run() {
        List<Answer> postedAnswers = checkPostedSeries();
        List<List<Answer>> answersByProposal = new ArrayList<>();
        for (Design proposal : review.proposals()) {
            answersByProposal.add(checkProposal(proposal));
        }
        List<List<Answer>> answersByAlternative = new ArrayList<>();
        for (Design alternative : review.alternatives()) {
            answersByAlternative.add(checkAlternative(alternative));
        }
        return new ReviewReport(
                review, postedAnswers, answersByProposal, answersByAlternative, session.isInterrupted());
    }

    private List<Answer> checkPostedSeries() {
        Design posted = review.postedSeries();
        session.print(List.of(session.colours().strong(posted.name() + ", as posted:")));
        List<Answer> answers = answerer.answerAll(review, posted, (concern, answer) -> {
            session.writeCounterexample(answer);
            printAnswer(concern.question(), answer);
        });
        // A search stops at the first bug. So some questions were answered on a copy of the series in which the known
        // bugs are fixed. The footnote says which.
        printUnlessInterrupted(AnswerText.fixedSeriesFootnote(review, /* pass= */ "PASS"));
        return answers;
    }

    private List<Answer> checkProposal(Design proposal) {
        printHeading(proposal.name() + ", proposed in the review:");
        return answerer.answerAll(review, proposal, (concern, answer) -> printAnswer(concern.question(), answer));
    }

    /**
     * Each question is asked in a preset, which is a named configuration of the model. An alternative is not asked the
     * questions one by one. Instead, each of their presets is searched once for any failure.
     */
    private List<Answer> checkAlternative(Design alternative) {
        printHeading(alternative.name() + ", in the presets of these questions:");
        return answerer.checkAlternative(
                review, alternative, answer -> printAnswer(answer.preset().name(), answer));
    }

    /** @param subject the question, or the name of the preset */
    private void printAnswer(String subject, Answer answer) {
        // A search that Ctrl-C cut short has no answer to print. The verdict line counts the answered questions.
        boolean isConclusive = answer.counterexample() != null || answer.isComplete();
        if (!session.isInterrupted() || isConclusive) {
            session.print(AnswerText.answerLines(subject, answer, session.colours()));
        }
    }

    private void printHeading(String heading) {
        printUnlessInterrupted(List.of("", session.colours().strong(heading)));
    }

    private void printUnlessInterrupted(List<String> lines) {
        if (!session.isInterrupted()) {
            session.print(lines);
        }
    }
}
