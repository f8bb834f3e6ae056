package dev.pagetwin.checker.linux.verdict;

import dev.pagetwin.checker.common.result.TestResult;

/**
 * Something that a run on a kernel has observed, such as a crash at boot or too little coverage. Each kind is a record
 * that has the facts and can describe them. It does not say whether the run passes: {@link VerdictTable} decides that
 * for all kinds in one place, and makes a {@link TestResult} of each observation.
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

    /** Adds the signature and the further lines of this evidence to its result. */
    default TestResult addDetails(TestResult result) {
        return result;
    }
}
