package dev.pagetwin.checker.litmus.verdict;

import dev.pagetwin.checker.common.result.TestResult;

/** The result of a test, a claim or a failure in one column of a comparison. */
public record ColumnResult(String heading, TestResult result) {
    public boolean isOfTest(String testName) {
        return result.name().equals(testName);
    }

    /** The result under the name that reports show: {@code NAME on HEADING}. */
    public TestResult forReports() {
        return result.withName(result.name() + " on " + heading);
    }
}
