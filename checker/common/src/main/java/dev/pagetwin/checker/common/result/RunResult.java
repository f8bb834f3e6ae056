package dev.pagetwin.checker.common.result;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The results of a run.
 *
 * @param summary lines that say what was tested
 * @param conclusion the text after the verdict on the last line; if empty, the tests are counted there
 * @param json further members of the JSON report, or null; wall-clock figures go last, under {@code timing}
 * @param html renders the run's HTML report, given its last line; null for a table of the tests
 * @param hasCompleteReport whether the run has a separate report of all its tests. The summary then refers to that
 *     report, and the last line is printed without wrapping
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

    /** Whether a test has a new failure. */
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
     * Counts the tests by verdict, as in "3 PASS, 1 FAIL (1 known)". For an inconclusive run, its reason comes first.
     */
    public String counts() {
        long known = tests.stream().filter(TestResult::isKnownFailure).count();
        List<String> parts = new ArrayList<>();
        if (verdict() == Verdict.INCONCLUSIVE) {
            tests.stream().filter(TestResult::isInconclusive).findFirst().ifPresent(test -> parts.add(test.message()));
        }
        if (count(Verdict.SKIP) == tests.size()) {
            parts.add("no test ran");
        }
        for (Verdict verdict : Verdict.values()) {
            if (count(verdict) > 0) {
                parts.add(count(verdict) + " " + verdict
                        + (verdict == Verdict.FAIL && known > 0 ? " (" + known + " known)" : ""));
            }
        }
        return String.join(", ", parts);
    }

    private long count(Verdict verdict) {
        return tests.stream().filter(test -> test.verdict() == verdict).count();
    }

    /** The same results from a run that was interrupted, which never passes. */
    public RunResult interrupted() {
        if (count(Verdict.INCONCLUSIVE) > 0) {
            return this;
        }
        List<TestResult> results = new ArrayList<>(tests);
        results.add(TestResult.of("run", Verdict.INCONCLUSIVE, "interrupted"));
        return new RunResult(results, summary, /* conclusion= */ "", json, html, hasCompleteReport);
    }
}
