package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.linux.guest.vm.Signals;
import dev.pagetwin.checker.linux.oracle.Execution;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What a user's test program has reported: its top-level KTAP lines, and how it ended. KTAP is the output format of the
 * kernel's selftests; see {@code Documentation/dev-tools/ktap.rst}.
 *
 * @param cases the result lines, by their number. Names cannot serve as keys: two cases may have the same name, and a
 *     case may print another name when it fails.
 * @param abnormalEnding what is wrong apart from the cases, such as {@code was killed by SIGBUS}; else empty
 * @param skipped whether the whole program skipped itself
 */
public record TestOutput(SortedMap<Integer, Case> cases, String abnormalEnding, boolean skipped) {
    /** A result line, such as {@code not ok 3 name}. Group 2 is its number, if it has one. */
    private static final Pattern RESULT = Pattern.compile("(not )?ok(?: (\\d{1,9})\\b.*| .*)?");

    /** The plan line, such as {@code 1..7}. Group 1 is the number of cases that the program intends to run. */
    private static final Pattern PLAN = Pattern.compile("1\\.\\.(\\d{1,9})\\b.*");

    /**
     * The wait status of a program that exits with {@code KSFT_SKIP}, which is 4. The exit code is the second byte of a
     * wait status.
     */
    private static final int SKIP_WAIT_STATUS = 4 << Byte.SIZE;

    /** The bits of a wait status that hold the signal. */
    private static final int SIGNAL_MASK = 0x7f;

    /** A result line such as {@code ok 3 name # SKIP no swap}. */
    private static final String SKIP_DIRECTIVE = "(?i).*# *(SKIP|TODO)\\b.*";

    /** A result line such as {@code not ok 3 name # XFAIL}. */
    private static final String XFAIL_DIRECTIVE = "(?i).*# *XFAIL\\b.*";

    private static final int NO_PLAN = -1;

    /** What a KTAP line says. */
    public enum KtapResult {
        OK,
        NOT_OK,
        SKIP
    }

    /** One result line. */
    public record Case(KtapResult reported, String line) {}

    /** Reads the output and the wait status of a run. Lines that are not KTAP are ignored. */
    public static TestOutput of(Execution run) {
        SortedMap<Integer, Case> cases = new TreeMap<>();
        int plannedCases = NO_PLAN;
        boolean bailedOut = false;
        for (String line : run.output().lines().toList()) {
            Matcher result = RESULT.matcher(line);
            Matcher planned = PLAN.matcher(line);
            if (result.matches()
                    && isResultLine(
                            line, /* hasNumber= */ result.group(2) != null, /* hasPlan= */ plannedCases != NO_PLAN)) {
                String number = result.group(2);
                // A number can occur twice, since a forked child reuses its parent's numbers. Keep the earlier line if
                // it reports a failure, and else the later line.
                cases.merge(
                        number == null ? cases.size() + 1 : Integer.parseInt(number),
                        new Case(reported(line), line),
                        (earlier, later) -> earlier.reported == KtapResult.NOT_OK ? earlier : later);
            } else if (planned.matches()) {
                plannedCases = Integer.parseInt(String.valueOf(planned.group(1)));
            } else if (line.startsWith("Bail out!")) {
                bailedOut = true;
            }
        }
        long status = run.waitStatus();
        // The plan "1..0" is KTAP's way to skip a whole test.
        boolean skipped = status == SKIP_WAIT_STATUS || plannedCases == 0;
        return new TestOutput(cases, abnormalEnding(status, cases.values(), plannedCases, bailedOut), skipped);
    }

    /**
     * Tells a result from prose that happens to start with "ok". If there is neither a number nor a plan, the line must
     * start with "not" or "ok -", or be just "ok".
     */
    private static boolean isResultLine(String line, boolean hasNumber, boolean hasPlan) {
        return hasNumber || hasPlan || line.matches("not.*|ok( -.*)?");
    }

    /** The result in a line. The directives SKIP and TODO make it a skip, and an expected failure (XFAIL) passes. */
    private static KtapResult reported(String line) {
        if (line.matches(SKIP_DIRECTIVE)) {
            return KtapResult.SKIP;
        }
        return line.startsWith("ok") || line.matches(XFAIL_DIRECTIVE) ? KtapResult.OK : KtapResult.NOT_OK;
    }

    /** Says what is wrong with the way a program has ended, beyond what its cases say; empty if nothing is. */
    private static String abnormalEnding(long status, Collection<Case> cases, int plannedCases, boolean bailedOut) {
        if (status < 0) {
            // The kernel has failed before the program could end.
            return "";
        }
        boolean wasKilledBySignal = (status & SIGNAL_MASK) != 0;
        if (wasKilledBySignal) {
            return Signals.ending(status);
        }
        if (cases.size() < plannedCases && status != SKIP_WAIT_STATUS) {
            return (bailedOut ? "bailed out" : "ended") + " after " + cases.size() + " of " + plannedCases + " cases";
        }
        boolean hasFailedCase = cases.stream().anyMatch(result -> result.reported == KtapResult.NOT_OK);
        if (bailedOut) {
            // A selftest that has run all its planned cases also prints "Bail out!" if some of them have failed.
            boolean onlySumsUpFailures = hasFailedCase && plannedCases != NO_PLAN;
            return onlySumsUpFailures ? "" : "bailed out";
        }
        boolean isExitCodeExplained = hasFailedCase || status == 0 || status == SKIP_WAIT_STATUS;
        return isExitCodeExplained ? "" : Signals.ending(status);
    }

    /** Whether some case has passed. A program without cases passes by ending normally. */
    public boolean hasPassedAnyCase() {
        return cases.isEmpty() ? abnormalEnding.isEmpty() && !skipped : count(KtapResult.OK) > 0;
    }

    /**
     * Returns the problems of this run: its failed cases, an abnormal ending, and whatever it skips although that
     * passes in {@code reference}. Each key names a problem, and is the same in every run. Each value is a text for the
     * report.
     *
     * @param reference the output to compare with, normally from the kernel without the patch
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
            reference.cases.forEach((number, result) -> {
                Case own = cases.getOrDefault(number, new Case(KtapResult.SKIP, "case " + number + " is missing"));
                if (result.reported == KtapResult.OK && own.reported == KtapResult.SKIP) {
                    problems.put("case " + number + " is skipped", own.line);
                }
            });
        }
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

    /** The summary of any run, with the titles of the kernel's failures. */
    public static String summaryOf(Execution execution) {
        StringJoiner summary = new StringJoiner("; ");
        summary.add(execution.hasEnded() ? of(execution).summary() : "did not finish");
        execution.failures().forEach(failure -> summary.add(failure.title()));
        return summary.toString();
    }
}
