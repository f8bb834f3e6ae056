package dev.pagetwin.checker.reviews.report;

import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Gaps;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Reviewed;
import dev.pagetwin.checker.reviews.ReviewAnswerer.Answer;
import dev.pagetwin.checker.reviews.policy.PolicyMeasurement;

/** Decides between PASS, FAIL and INCONCLUSIVE, for all review reports. */
final class ReviewVerdicts {
    private ReviewVerdicts() {}

    /**
     * The verdict of a whole review. An interrupted review is INCONCLUSIVE even if it has found bugs, because its
     * purpose is to answer every question, and not just to find one bug.
     *
     * @param complete false if a search has left states uncovered
     */
    static Verdict ofReview(boolean interrupted, boolean foundBug, boolean complete) {
        if (interrupted) {
            // Gaps is the evidence that something was left untested, which gives INCONCLUSIVE.
            return ModelVerdicts.judge(new Gaps("review", "interrupted")).verdict();
        }
        return of(foundBug, complete);
    }

    /** The verdict of one search or replay. */
    static Verdict ofAnswer(Answer answer) {
        return of(answer.foundBug(), answer.isComplete());
    }

    /** The verdict of one simulated workload. A simulation does not search, and so is never incomplete. */
    static Verdict ofSimulation(PolicyMeasurement run) {
        return of(/* foundBug= */ !run.passed(), /* complete= */ true);
    }

    /** FAIL if a bug was found. Otherwise PASS if the check was complete, and else INCONCLUSIVE. */
    private static Verdict of(boolean foundBug, boolean complete) {
        return ModelVerdicts.judge(new Reviewed(foundBug, complete)).verdict();
    }
}
