package dev.pagetwin.checker.linux.verdict;

import dev.pagetwin.checker.common.result.TestResult;

/**
 * Something that a run has observed, such as a crash at boot. It does not say whether the run passes:
 * {@link VerdictTable} decides that for all kinds in one place.
 */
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

    default TestResult addDetails(TestResult result) {
        return result;
    }
}
