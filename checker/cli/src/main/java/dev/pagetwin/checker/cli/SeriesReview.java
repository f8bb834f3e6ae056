package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.reviews.Review;
import dev.pagetwin.checker.reviews.ReviewAnswerer;
import dev.pagetwin.checker.reviews.ReviewAnswerer.Answer;
import dev.pagetwin.checker.reviews.report.AnswerText;
import dev.pagetwin.checker.reviews.report.ReviewReport;
import java.util.ArrayList;
import java.util.List;

/** Reviews one patch series: as posted, then with the proposed fixes, then the alternatives. */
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
        // A search stops at the first bug, so some answers come from a copy with the known bugs fixed.
        printUnlessInterrupted(AnswerText.fixedSeriesFootnote(review, /* pass= */ "PASS"));
        return answers;
    }

    private List<Answer> checkProposal(Design proposal) {
        printHeading(proposal.name() + ", proposed in the review:");
        return answerer.answerAll(review, proposal, (concern, answer) -> printAnswer(concern.question(), answer));
    }

    /** An alternative is not asked each question. Each of their presets is searched once for any failure. */
    private List<Answer> checkAlternative(Design alternative) {
        printHeading(alternative.name() + ", in the presets of these questions:");
        return answerer.checkAlternative(
                review, alternative, answer -> printAnswer(answer.preset().name(), answer));
    }

    private void printAnswer(String subject, Answer answer) {
        // A search that Ctrl-C cut short has no answer to print.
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
