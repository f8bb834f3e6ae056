package dev.pagetwin.checker.reviews.report;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.explore.EndlessRetry;
import dev.pagetwin.checker.model.explore.ExplorationResult;
import dev.pagetwin.checker.reviews.Concern;
import dev.pagetwin.checker.reviews.Review;
import dev.pagetwin.checker.reviews.ReviewAnswerer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReviewReportTest {
    @Test
    void committedFailuresAreAnsweredBeforeAnySearchAndAnInterruptIsInconclusive() {
        Review review = Review.named("adi");
        List<Concern> committed = review.concerns().stream()
                .filter(concern -> concern.bug() != null && concern.bug().committedCounterexample() != null)
                .toList();
        List<Concern> answered = new ArrayList<>();
        ReviewAnswerer answers =
                new ReviewAnswerer(_ -> fail("nothing may be searched"), () -> answered.size() >= committed.size());
        List<ReviewAnswerer.Answer> series =
                answers.answerAll(review, review.postedSeries(), (concern, _) -> answered.add(concern));
        assertThat(answered).startsWith(committed.toArray(Concern[]::new)).hasSameSizeAs(review.concerns());
        ReviewReport report = new ReviewReport(review, series, List.of(), List.of(), /* interrupted= */ true);
        assertThat(report.verdict()).isEqualTo(Verdict.INCONCLUSIVE);
        assertThat(report.sentence()).isEqualTo("interrupted, with 4 of 13 questions about adi answered");
        assertThat(AnswerText.answerLines("Is it?", series.get(0), Colours.PLAIN))
                .containsExactly("  INCONCLUSIVE  Is it? (the review was interrupted)");
    }

    @Test
    void anUndecidedProgressCheckCompletesNoAnswer() throws IOException {
        ExplorationResult undecided = EndlessRetry.explore();
        assertThat(new ReviewAnswerer(_ -> undecided, Stop.NEVER)
                        .checkAlternative(Review.ALL.get(0), Designs.reference(), _ -> {}))
                .isNotEmpty()
                .noneMatch(ReviewAnswerer.Answer::isComplete);
    }
}
