package dev.pagetwin.checker.litmus.verdict;

import static dev.pagetwin.checker.common.result.Verdict.FAIL;
import static dev.pagetwin.checker.common.result.Verdict.INCONCLUSIVE;
import static dev.pagetwin.checker.common.result.Verdict.PASS;
import static dev.pagetwin.checker.common.result.Verdict.SKIP;
import static dev.pagetwin.checker.common.result.VerdictRow.otherwise;
import static dev.pagetwin.checker.common.result.VerdictRow.when;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.VerdictRow;
import dev.pagetwin.checker.litmus.UnmetClaim.Cause;
import java.util.List;
import java.util.function.Predicate;

/**
 * The verdict table for {@link LitmusEvidence}. The manual prints the same rows, in
 * {@code checker/linux/docs/verdicts.md}.
 */
public final class LitmusVerdicts {
    static final List<VerdictRow> ROWS = List.of(
            // ---- One claim that does not hold, or cannot be judged. "It" in these rows is the claim.
            when(
                            OpenClaim.class,
                            "its cases were skipped, or the model lacks its fact",
                            causedBy(Cause.CASES_SKIPPED, Cause.FACT_LACKING))
                    .then(SKIP, "A kernel may answer it."),
            when(OpenClaim.class, "a fact or a run is unknown", causedBy(Cause.FACT_UNKNOWN, Cause.RUNS_MISSING))
                    .thenBeyondModel("What was not read is unknown."),
            when(OpenClaim.class, "it is an assumption", claim -> claim.unmet().isAssumption())
                    .then(INCONCLUSIVE, "The test has not reached its state."),
            when(OpenClaim.class, "the base breaks it too", causedBy(Cause.BROKEN_ON_BASE_TOO))
                    .then(INCONCLUSIVE, "Nothing shows that the patch is the cause."),
            when(
                            OpenClaim.class,
                            "a left-out call or a gap of the model may explain it",
                            causedBy(Cause.WITNESS_LEFT_OUT, Cause.BROKEN_IN_GAP))
                    .thenBeyondModel("It may hold on Linux."),
            otherwise(OpenClaim.class).then(FAIL, "The outcomes break it."),
            // ---- A whole test on one design or kernel.
            when(Outcomes.class, "a claim fails", test -> test.failedClaim().isPresent())
                    .then(FAIL, "The test and its claim count as one failure."),
            when(
                            Outcomes.class,
                            "a case has no outcome, or a claim is inconclusive",
                            test -> test.whyInconclusive().isPresent())
                    .then(INCONCLUSIVE, "The question is still open."),
            when(
                            Outcomes.class,
                            "runs were left out, or a claim is beyond the model",
                            test -> test.whyBeyondModel().isPresent())
                    .thenBeyondModel("The table may be incomplete."),
            when(
                            Outcomes.class,
                            "the model lacks a fact that a claim needs, or that a test without claims shows",
                            Outcomes::isSkippedForMissingFact)
                    .then(SKIP, "A kernel may answer it."),
            otherwise(Outcomes.class).then(PASS, "No run has failed, and the claims hold."),
            // ---- A test on several designs or kernels, shown as a table with a column for each.
            when(
                            JointOutcomes.class,
                            "a column fails",
                            joint -> joint.firstFailure().isPresent())
                    .then(FAIL, "The table and its column count as one failure."),
            when(
                            JointOutcomes.class,
                            "a column is beyond the model",
                            joint -> joint.inconclusiveResult()
                                    .filter(TestResult::isBeyondModel)
                                    .isPresent())
                    .thenBeyondModel("The table may be incomplete."),
            when(
                            JointOutcomes.class,
                            "a column is inconclusive",
                            joint -> joint.inconclusiveResult().isPresent())
                    .then(INCONCLUSIVE, "The question is still open there."),
            when(
                            JointOutcomes.class,
                            "every column was skipped",
                            joint -> joint.results().stream().allMatch(TestResult::isSkipped))
                    .then(SKIP, "Nothing was compared."),
            otherwise(JointOutcomes.class).then(PASS, "Columns may differ. Each has a verdict of its own."));

    private LitmusVerdicts() {}

    public static TestResult judge(LitmusEvidence evidence) {
        return evidence.addDetails(VerdictRow.matching(ROWS, evidence).result(evidence.test(), evidence.message()));
    }

    private static Predicate<OpenClaim> causedBy(Cause... causes) {
        return claim -> List.of(causes).contains(claim.unmet().cause());
    }
}
