package dev.pagetwin.checker.model.verdict;

import dev.pagetwin.checker.common.result.TestResult;

/** An observation about a design. It describes itself, and leaves its verdict to {@link ModelVerdicts}. */
public sealed interface ModelEvidence permits RunEvidence, SearchEvidence {
    /** The name of the result in reports. */
    String test();

    /** The observation, in one line. */
    String message();

    /** Adds the signature and the further lines of this evidence to its result. */
    default TestResult addDetails(TestResult result) {
        return result;
    }
}
