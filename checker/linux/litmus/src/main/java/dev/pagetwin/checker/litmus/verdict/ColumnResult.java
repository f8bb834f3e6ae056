package dev.pagetwin.checker.litmus.verdict;

import dev.pagetwin.checker.common.result.TestResult;

/**
 * A result from one of several designs or kernels that are compared in a table.
 *
 * @param heading the heading of the column of that design or kernel
 * @param result the result of a litmus test, of one of its claims, or of a failure that it has found
 */
public record ColumnResult(String heading, TestResult result) {
    /** Whether this is the result of the litmus test with this name, and not of a claim or a failure. */
    public boolean isOfTest(String testName) {
        return result.name().equals(testName);
    }

    /** The result under the name that reports show: {@code NAME on HEADING}. */
    public TestResult forReports() {
        return result.withName(result.name() + " on " + heading);
    }
}
