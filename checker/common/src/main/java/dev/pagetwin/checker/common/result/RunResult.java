package dev.pagetwin.checker.common.result;

import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The results of all tests in one run of a command.
 *
 * @param summary lines that say what was tested
 * @param conclusion the reason on the last line; if empty, {@link #counts} is used instead
 * @param json a record whose components are added to the JSON report, or null
 * @param html what the index has besides the tests, or null
 * @param hasCompleteReport whether the run has a separate report of all its tests. If so, the short text report refers
 *     to it for omitted failures, and the last line is printed without wrapping
 */
public record RunResult(
        List<TestResult> tests,
        List<String> summary,
        String conclusion,
        @Nullable Record json,
        @Nullable RunHtml html,
        boolean hasCompleteReport) {
    public RunResult(
            List<TestResult> tests,
            List<String> summary,
            String conclusion,
            @Nullable Record json,
            @Nullable RunHtml html) {
        this(tests, summary, conclusion, json, html, /* hasCompleteReport= */ false);
    }

    public RunResult(List<TestResult> tests, List<String> summary) {
        this(tests, summary, /* conclusion= */ "", /* json= */ null, /* html= */ null);
    }

    /** Stands in for the result of a run that has none. */
    public static RunResult ofError(String message) {
        String line = Output.oneLine(String.join("; ", message.strip().split("\\R\\s*", -1)));
        return new RunResult(
                List.of(TestResult.of("run", Verdict.INCONCLUSIVE, line)),
                List.of(),
                line,
                /* json= */ null,
                /* html= */ null);
    }

    /** FAIL for a new failure; else INCONCLUSIVE if a test is inconclusive or none ran; else PASS. */
    public Verdict verdict() {
        if (hasFailed()) {
            return Verdict.FAIL;
        }
        boolean noTestRan = count(Verdict.SKIP) == tests.size();
        return count(Verdict.INCONCLUSIVE) > 0 || noTestRan ? Verdict.INCONCLUSIVE : Verdict.PASS;
    }

    public static Verdict verdictOf(List<TestResult> tests) {
        return new RunResult(tests, List.of()).verdict();
    }

    public boolean hasFailed() {
        return tests.stream().anyMatch(TestResult::isNewFailure);
    }

    public String lastLine() {
        return verdictLine().text();
    }

    public VerdictLine verdictLine() {
        return new VerdictLine(verdict(), conclusion.isEmpty() ? counts() : conclusion);
    }

    /** For example "3 PASS, 1 FAIL (1 known)". */
    public String tally() {
        long known = tests.stream().filter(TestResult::isKnownFailure).count();
        List<String> parts = new ArrayList<>();
        for (Verdict verdict : Verdict.values()) {
            if (count(verdict) > 0) {
                String knownNote = verdict == Verdict.FAIL && known > 0 ? " (" + known + " known)" : "";
                parts.add(count(verdict) + " " + verdict + knownNote);
            }
        }
        return String.join(", ", parts);
    }

    /** The {@link #tally}. An inconclusive run also gets its first inconclusive message. */
    public String counts() {
        if (count(Verdict.SKIP) == tests.size()) {
            return tests.isEmpty() ? "no test ran" : "no test ran, " + tally();
        }
        String counts = tally();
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

    /** An interrupted run must not pass, so this adds an inconclusive test if there is none. */
    public RunResult interrupted() {
        if (count(Verdict.INCONCLUSIVE) > 0) {
            return this;
        }
        List<TestResult> results = new ArrayList<>(tests);
        results.add(TestResult.of("run", Verdict.INCONCLUSIVE, "interrupted"));
        return new RunResult(results, summary, /* conclusion= */ "", json, html, hasCompleteReport);
    }
}
