package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.linux.guest.vm.Signals;
import dev.pagetwin.checker.linux.oracle.Execution;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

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

    /**
     * Parses a test program's KTAP output and wait status. These lines count, and all others are ignored:
     *
     * <pre>
     * 1..3                       the plan: there will be 3 cases
     * ok 1 mmap                  a result
     * not ok 2 swap # XFAIL      a result with a directive
     * Bail out!                  the program gives up
     * </pre>
     */
    private static final class KtapParser {
        private static final Pattern RESULT = Pattern.compile("(?:not )?ok(?: (\\d{1,9})\\b.*| .*)?");

        private static final Pattern PLAN = Pattern.compile("1\\.\\.(\\d{1,9})\\b.*");

        private static final String SKIP_DIRECTIVE = "(?i).*# *(SKIP|TODO)\\b.*";

        private static final String XFAIL_DIRECTIVE = "(?i).*# *XFAIL\\b.*";

        private static final int NO_PLAN = -1;

        /** {@code KSFT_SKIP} is 4, and the exit code is the second byte of a wait status. */
        private static final int SKIP_WAIT_STATUS = 4 << Byte.SIZE;

        private static final int SIGNAL_MASK = 0x7f;

        private final SortedMap<Integer, Case> cases = new TreeMap<>();
        private int plannedCases = NO_PLAN;
        private boolean bailedOut;

        private KtapParser() {}

        static TestOutput parse(Execution run) {
            KtapParser parser = new KtapParser();
            run.output().lines().forEach(parser::readLine);
            long status = run.waitStatus();
            // The plan "1..0" is KTAP's way to skip a whole test.
            boolean skipped = status == SKIP_WAIT_STATUS || parser.plannedCases == 0;
            return new TestOutput(parser.cases, parser.abnormalEnding(status), skipped);
        }

        private void readLine(String line) {
            Matcher result = RESULT.matcher(line);
            Matcher plan = PLAN.matcher(line);
            if (result.matches()) {
                String number = result.group(1);
                if (number != null) {
                    addCase(Integer.parseInt(number), line);
                } else if (isUnnumberedResult(line)) {
                    addCase(cases.size() + 1, line);
                }
            } else if (plan.matches()) {
                plannedCases = Integer.parseInt(String.valueOf(plan.group(1)));
            } else if (line.startsWith("Bail out!")) {
                bailedOut = true;
            }
        }

        /** Tells a result from prose such as "ok so far". After a plan, both count as results. */
        private boolean isUnnumberedResult(String line) {
            return plannedCases != NO_PLAN || line.matches("not.*|ok( -.*)?");
        }

        private void addCase(int number, String line) {
            // A number can occur twice, since a forked child reuses its parent's numbers. Never overwrite a failure.
            Case earlier = cases.get(number);
            if (earlier == null || earlier.reported() != KtapResult.NOT_OK) {
                cases.put(number, new Case(reported(line), line));
            }
        }

        private static KtapResult reported(String line) {
            if (line.matches(SKIP_DIRECTIVE)) {
                return KtapResult.SKIP;
            }
            return line.startsWith("ok") || line.matches(XFAIL_DIRECTIVE) ? KtapResult.OK : KtapResult.NOT_OK;
        }

        /** Says what is wrong with the way a program has ended, beyond what its cases say; empty if nothing is. */
        private String abnormalEnding(long status) {
            if (status < 0) {
                // The program has not ended: the kernel has failed, or a limit has cut the run short.
                return "";
            }
            boolean wasKilledBySignal = (status & SIGNAL_MASK) != 0;
            if (wasKilledBySignal) {
                return Signals.ending(status);
            }
            if (cases.size() < plannedCases && status != SKIP_WAIT_STATUS) {
                return (bailedOut ? "bailed out" : "ended") + " after " + cases.size() + " of " + plannedCases
                        + " cases";
            }
            boolean hasFailedCase = cases.values().stream().anyMatch(result -> result.reported() == KtapResult.NOT_OK);
            if (bailedOut) {
                // A selftest that has run all its planned cases also prints "Bail out!" if some of them have failed.
                boolean onlySumsUpFailures = hasFailedCase && plannedCases != NO_PLAN;
                return onlySumsUpFailures ? "" : "bailed out";
            }
            boolean isExitCodeExplained = hasFailedCase || status == 0 || status == SKIP_WAIT_STATUS;
            return isExitCodeExplained ? "" : Signals.ending(status);
        }
    }
}
