package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.linux.oracle.Execution;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.StringJoiner;

/**
 * What a user's test program has reported in top-level KTAP lines ({@code Documentation/dev-tools/ktap.rst}), and how
 * it ended.
 *
 * @param cases by number: two cases may have the same name, and a case may print another when it fails
 * @param abnormalEnding what is wrong apart from the cases, such as {@code was killed by SIGBUS}; else empty
 */
public record TestOutput(SortedMap<Integer, Case> cases, String abnormalEnding, boolean skipped) {
    public enum KtapResult {
        OK,
        NOT_OK,
        SKIP
    }

    public record Case(KtapResult reported, String line) {}

    public static TestOutput of(Execution run) {
        return KtapParser.parse(run);
    }

    /** A program without cases passes by ending normally. */
    public boolean hasPassedAnyCase() {
        return cases.isEmpty() ? abnormalEnding.isEmpty() && !skipped : count(KtapResult.OK) > 0;
    }

    /**
     * Maps the name of each problem, which is the same in every run, to its text. After a normal ending, a skipped case
     * counts too if it passes in {@code reference}.
     */
    Map<String, String> problems(TestOutput reference) {
        Map<String, String> problems = new LinkedHashMap<>();
        cases.forEach((number, result) -> {
            if (result.reported == KtapResult.NOT_OK) {
                problems.put("case " + number + " fails", result.line);
            }
        });
        if (!abnormalEnding.isEmpty()) {
            problems.put(abnormalEnding, "the program " + abnormalEnding);
        } else if (skipped && !reference.skipped && reference.hasPassedAnyCase()) {
            problems.put("skips itself", "the program skips itself");
        } else {
            problems.putAll(newlySkippedCases(reference));
        }
        return problems;
    }

    private Map<String, String> newlySkippedCases(TestOutput reference) {
        Map<String, String> problems = new LinkedHashMap<>();
        reference.cases.forEach((number, inReference) -> {
            Case here = cases.getOrDefault(number, new Case(KtapResult.SKIP, "case " + number + " is missing"));
            if (inReference.reported == KtapResult.OK && here.reported == KtapResult.SKIP) {
                problems.put("case " + number + " is skipped", here.line);
            }
        });
        return problems;
    }

    private long count(KtapResult reported) {
        return cases.values().stream()
                .filter(result -> result.reported == reported)
                .count();
    }

    /** A summary such as {@code 3 passed, 0 failed, 1 skipped}, for a program that has ended. */
    public String summary() {
        if (cases.isEmpty()) {
            if (!abnormalEnding.isEmpty()) {
                return abnormalEnding;
            }
            return skipped ? "skipped itself" : "exited with code 0";
        }
        return count(KtapResult.OK) + " passed, " + count(KtapResult.NOT_OK) + " failed, " + count(KtapResult.SKIP)
                + " skipped" + (abnormalEnding.isEmpty() ? "" : "; " + abnormalEnding);
    }

    public static String summaryOf(Execution execution) {
        StringJoiner summary = new StringJoiner("; ");
        summary.add(execution.hasEnded() ? of(execution).summary() : "did not finish");
        execution.failures().forEach(failure -> summary.add(failure.title()));
        return summary.toString();
    }
}
