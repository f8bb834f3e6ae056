package dev.pagetwin.checker.reviews.report;

import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Gaps;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Reviewed;
import dev.pagetwin.checker.reviews.ReviewAnswerer.Answer;
import dev.pagetwin.checker.reviews.policy.PolicyMeasurement;

final class ReviewVerdicts {
    private ReviewVerdicts() {}

    /** An interrupted review is INCONCLUSIVE even if it has found bugs, because it must answer every question. */
    static Verdict ofReview(boolean interrupted, boolean foundBug, boolean complete) {
        if (interrupted) {
            return ModelVerdicts.judge(new Gaps("review", "interrupted")).verdict();
        }
        return of(foundBug, complete);
    }

    static Verdict ofAnswer(Answer answer) {
        return of(answer.foundBug(), answer.isComplete());
    }

    /** A simulation does not search, and so is never incomplete. */
    static Verdict ofSimulation(PolicyMeasurement run) {
        return of(/* foundBug= */ !run.passed(), /* complete= */ true);
    }

    private static Verdict of(boolean foundBug, boolean complete) {
        return ModelVerdicts.judge(new Reviewed(foundBug, complete)).verdict();
    }
}
