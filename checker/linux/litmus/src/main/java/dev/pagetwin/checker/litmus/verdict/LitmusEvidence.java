package dev.pagetwin.checker.litmus.verdict;

import dev.pagetwin.checker.common.result.TestResult;

/**
 * What the runs of a litmus test have shown, before {@link LitmusVerdicts} turns it into PASS, FAIL, SKIP or
 * INCONCLUSIVE.
 *
 * <p>A litmus test is a short list of calls, which runs on a real kernel or on a design in pagetwin's model. It makes
 * <em>claims</em> about what the calls report, such as {@code require 5:tag=1}. There are three kinds of evidence:
 *
 * <ul>
 *   <li>{@link OpenClaim}: one claim that does not hold, or cannot be judged.
 *   <li>{@link Outcomes}: a whole test on one design or kernel.
 *   <li>{@link JointOutcomes}: a test on several designs or kernels, side by side.
 * </ul>
 */
public sealed interface LitmusEvidence permits OpenClaim, Outcomes, JointOutcomes {
    /** The name of the result in reports. */
    String test();

    /** What the runs have shown, in one line. */
    String message();

    /**
     * Returns the result with the details of this evidence added, such as a table or a signature. A signature is a text
     * that identifies a failure: results with equal signatures count as one failure.
     */
    TestResult addDetails(TestResult result);
}
