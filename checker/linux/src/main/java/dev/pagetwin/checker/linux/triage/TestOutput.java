package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.linux.oracle.Execution;
import dev.pagetwin.checker.linux.vm.Signals;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What a user's program says of itself: its top-level KTAP lines, and how it ended. The format is that of the kernel's
 * {@code Documentation/dev-tools/ktap.rst}.
 *
 * @param cases the result lines, by their number. Names will not do: they repeat, and change with the result.
 * @param ending what is wrong apart from the cases, such as {@code was killed by SIGBUS}; else empty
 * @param skipped whether the whole program skipped itself
 */
public record TestOutput(SortedMap<Integer, Case> cases, String ending, boolean skipped) {
    private static final Pattern RESULT = Pattern.compile("(not )?ok(?: (\\d{1,9})\\b.*| .*)?");
    private static final Pattern PLAN = Pattern.compile("1\\.\\.(\\d{1,9})\\b.*");

    /** The wait status of {@code KSFT_SKIP}. */
    private static final int SKIP = 4 << 8;

    /** The verdict is PASS, FAIL or SKIP. */
    public record Case(Verdict verdict, String line) {}

    public static TestOutput of(Execution run) {
        SortedMap<Integer, Case> cases = new TreeMap<>();
        int plan = -1;
        String bailOut = "";
        for (String line : run.output().lines().toList()) {
            Matcher result = RESULT.matcher(line);
            Matcher planned = PLAN.matcher(line);
            // Without a plan, a line that merely starts with "ok" is prose.
            if (result.matches() && (result.group(2) != null || plan >= 0 || line.matches("not.*|ok( -.*)?"))) {
                String number = result.group(2);
                Verdict verdict = line.matches("(?i).*# *(SKIP|TODO)\\b.*")
                        ? Verdict.SKIP
                        : line.startsWith("ok") || line.matches("(?i).*# *XFAIL\\b.*") ? Verdict.PASS : Verdict.FAIL;
                // A child process repeats its parent's numbers.
                cases.merge(
                        number == null ? cases.size() + 1 : Integer.parseInt(number),
                        new Case(verdict, line),
                        (one, other) -> one.verdict == Verdict.FAIL ? one : other);
            } else if (planned.matches()) {
                plan = Integer.parseInt(String.valueOf(planned.group(1)));
            } else if (line.startsWith("Bail out!")) {
                bailOut = "bailed out";
            }
        }
        long status = run.waitStatus();
        boolean failed = cases.values().stream().anyMatch(one -> one.verdict == Verdict.FAIL);
        String ending = bailOut;
        if (status < 0) {
            ending = "";
        } else if ((status & 0x7f) != 0) {
            ending = Signals.ending(status);
        } else if (cases.size() < plan && status != SKIP) {
            ending = (bailOut.isEmpty() ? "ended" : bailOut) + " after " + cases.size() + " of " + plan + " cases";
        } else if (failed && plan >= 0) {
            // Selftests also bail out to sum up their failed cases.
            ending = "";
        } else if (bailOut.isEmpty() && !failed && status != 0 && status != SKIP) {
            ending = Signals.ending(status);
        }
        return new TestOutput(cases, ending, status == SKIP || plan == 0);
    }

    /** Whether a case has passed, or without cases the program. */
    public boolean passedAny() {
        return cases.isEmpty() ? ending.isEmpty() && !skipped : count(Verdict.PASS) > 0;
    }

    /** What fails here, or is skipped although it passes in {@code reference}: a text for each name. */
    Map<String, String> problems(TestOutput reference) {
        Map<String, String> problems = new LinkedHashMap<>();
        cases.forEach((number, one) -> {
            if (one.verdict == Verdict.FAIL) {
                problems.put("case " + number + " fails", one.line);
            }
        });
        if (!ending.isEmpty()) {
            problems.put(ending, "the program " + ending);
        } else if (skipped && !reference.skipped && reference.passedAny()) {
            problems.put("skips itself", "the program skips itself");
        } else {
            reference.cases.forEach((number, one) -> {
                Case own = cases.getOrDefault(number, new Case(Verdict.SKIP, "case " + number + " is missing"));
                if (one.verdict == Verdict.PASS && own.verdict == Verdict.SKIP) {
                    problems.put("case " + number + " is skipped", own.line);
                }
            });
        }
        return problems;
    }

    private long count(Verdict verdict) {
        return cases.values().stream().filter(one -> one.verdict == verdict).count();
    }

    /** Such as {@code 3 passed, 0 failed, 1 skipped}, for a program that has ended. */
    public String summary() {
        if (cases.isEmpty()) {
            return !ending.isEmpty() ? ending : skipped ? "skipped itself" : "exited with code 0";
        }
        return count(Verdict.PASS) + " passed, " + count(Verdict.FAIL) + " failed, " + count(Verdict.SKIP) + " skipped"
                + (ending.isEmpty() ? "" : "; " + ending);
    }
}
