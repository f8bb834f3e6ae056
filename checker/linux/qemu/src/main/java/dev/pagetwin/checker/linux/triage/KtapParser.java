package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.linux.guest.vm.Signals;
import dev.pagetwin.checker.linux.oracle.Execution;
import dev.pagetwin.checker.linux.triage.TestOutput.Case;
import dev.pagetwin.checker.linux.triage.TestOutput.KtapResult;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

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
final class KtapParser {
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
            return (bailedOut ? "bailed out" : "ended") + " after " + cases.size() + " of " + plannedCases + " cases";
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
