package dev.pagetwin.checker.model.report;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.model.review.Answers;
import dev.pagetwin.checker.model.review.Review;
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
}
