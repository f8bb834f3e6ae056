package dev.pagetwin.checker.linux.verdict;

import dev.pagetwin.checker.common.result.TestResult;

/** An observation of a stage. Evidence describes itself, and leaves its verdict to {@link VerdictTable}. */
public sealed interface Evidence
        permits GuestEvidence,
                FailureEvidence,
                ComparisonEvidence,
                ExtentEvidence,
                ReplayEvidence,
                ProgramEvidence,
                SeriesEvidence {
    /** The name of the result in reports. */
    String test();

    /** The observation, in one line. */
    String message();

    /** Adds the signature and the further lines of this evidence to its result. */
    default TestResult addDetails(TestResult result) {
        return result;
    }
}
