package dev.pagetwin.checker.reviews.report;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.explore.EndlessRetry;
import dev.pagetwin.checker.model.explore.ExplorationResult;
import dev.pagetwin.checker.reviews.Answers;
import dev.pagetwin.checker.reviews.Review;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReviewReportTest {
    @Test
    void explainsEachInconclusiveAnswer() {
        Review review = Review.named("contpte");
        Answers interrupted = new Answers(question -> fail("nothing may be searched"), () -> true);
        ReviewReport report = new ReviewReport(
                review, interrupted.answerAll(review, review.series()), List.of(), List.of(), /* interrupted= */ true);

        assertThat(String.join(" ", report.lines(Colours.PLAIN)))
                .contains("INCONCLUSIVE for contpte-v2 in swap+contpte: the review was interrupted.");
    }

    @Test
    void anUndecidedProgressCheckCompletesNoAnswer() throws IOException {
        ExplorationResult undecided = EndlessRetry.explore();
        assertThat(new Answers(question -> undecided, Stop.NEVER)
                        .checkAlternative(Review.ALL.get(0), Designs.reference()))
                .isNotEmpty()
                .noneMatch(Answers.Answer::complete);
    }
}
