package dev.pagetwin.checker.common.result;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The results of all tests in one run of a command, and what the reports need to present them. The output of a run ends
 * with a <em>last line</em> that gives the verdict and its reason, such as "PASS: 1 test passed".
 *
 * @param summary lines that say what was tested
 * @param conclusion the reason on the last line; if empty, {@link #counts} is used instead
 * @param json a record whose components are added to the JSON report, or null. By convention, measured times go in its
 *     last component, named {@code timing}
 * @param html renders the run's HTML report, given the last line; null to get a plain table of the tests
 * @param hasCompleteReport whether the run has a separate report of all its tests. If so, the short text report refers
 *     to it for omitted failures, and the last line is printed without wrapping
 */
public record RunResult(
        List<TestResult> tests,
        List<String> summary,
        String conclusion,
        @Nullable Record json,
        @Nullable Function<VerdictLine, String> html,
        boolean hasCompleteReport) {
    public RunResult(
            List<TestResult> tests,
            List<String> summary,
            String conclusion,
            @Nullable Record json,
            @Nullable Function<VerdictLine, String> html) {
        this(tests, summary, conclusion, json, html, /* hasCompleteReport= */ false);
    }

    public RunResult(List<TestResult> tests, List<String> summary) {
        this(tests, summary, /* conclusion= */ "", /* json= */ null, /* html= */ null);
    }

    /** Stands in for the result of a run that has none. */
    public static RunResult ofError(String message) {
        String line = Output.oneLine(String.join("; ", message.strip().split("\\R\\s*", -1)));
        return new RunResult(List.of(TestResult.of("run", Verdict.INCONCLUSIVE, line)), List.of());
    }

    /**
     * The verdict is FAIL if a test has a new failure, which is a failure that was not expected. Otherwise it is
     * INCONCLUSIVE if any test is inconclusive or no test ran, and PASS in all other cases.
     */
    public Verdict verdict() {
        if (hasFailed()) {
            return Verdict.FAIL;
        }
        boolean noTestRan = count(Verdict.SKIP) == tests.size();
        return count(Verdict.INCONCLUSIVE) > 0 || noTestRan ? Verdict.INCONCLUSIVE : Verdict.PASS;
    }

    /** The verdict of a run with these results. */
    public static Verdict verdictOf(List<TestResult> tests) {
        return new RunResult(tests, List.of()).verdict();
    }

    /** Whether any test has a new (unexpected) failure. */
    public boolean hasFailed() {
        return tests.stream().anyMatch(TestResult::isNewFailure);
    }

    /** The last line of the output: the verdict and its reason. */
    public String lastLine() {
        return verdictLine().text();
    }

    /** The two parts of the {@link #lastLine}. */
    public VerdictLine verdictLine() {
        return new VerdictLine(verdict(), conclusion.isEmpty() ? counts() : conclusion);
    }

    /**
     * Counts the tests by verdict, as in "3 PASS, 1 FAIL (1 known)". A known failure is an expected failure. If the run
     * is inconclusive, the text also has the message of the first inconclusive test.
     */
    public String counts() {
        long known = tests.stream().filter(TestResult::isKnownFailure).count();
        List<String> parts = new ArrayList<>();
        if (count(Verdict.SKIP) == tests.size()) {
            parts.add("no test ran");
        }
        for (Verdict verdict : Verdict.values()) {
            if (count(verdict) > 0) {
                String knownNote = verdict == Verdict.FAIL && known > 0 ? " (" + known + " known)" : "";
                parts.add(count(verdict) + " " + verdict + knownNote);
            }
        }
        String counts = String.join(", ", parts);
        List<TestResult> open =
                tests.stream().filter(TestResult::isInconclusive).toList();
        if (open.isEmpty() || hasFailed()) {
            return counts;
        }
        String reason = open.getFirst().message();
        return open.size() == 1 ? reason + ", " + counts : counts + "; the first: " + reason;
    }

    private long count(Verdict verdict) {
        return tests.stream().filter(test -> test.verdict() == verdict).count();
    }

    /**
     * Returns these results for a run that was interrupted. Such a run must not pass, so an inconclusive test is added,
     * unless there already is one.
     */
    public RunResult interrupted() {
        if (count(Verdict.INCONCLUSIVE) > 0) {
            return this;
        }
        List<TestResult> results = new ArrayList<>(tests);
        results.add(TestResult.of("run", Verdict.INCONCLUSIVE, "interrupted"));
        return new RunResult(results, summary, /* conclusion= */ "", json, html, hasCompleteReport);
    }
}
