package dev.pagetwin.checker.litmus.verdict;

import dev.pagetwin.checker.common.result.TestResult;

/** What the runs of a litmus test have shown, before {@link LitmusVerdicts} turns it into a verdict. */
public sealed interface LitmusEvidence permits OpenClaim, Outcomes, JointOutcomes {
    String test();

    String message();

    /** Adds details such as a table or a signature. Results with equal signatures count as one failure. */
    TestResult addDetails(TestResult result);
}
