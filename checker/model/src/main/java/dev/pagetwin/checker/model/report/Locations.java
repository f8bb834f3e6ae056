package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.common.report.Sarif;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.model.cex.CexPrinter;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.twin.Divergence;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Finds the line of a counterexample file at which a test result should point. A report in the SARIF format includes
 * that line, so that a code review tool can annotate the file.
 */
public final class Locations {

    private Locations() {}

    /** Points at the failure in a file that pagetwin has just written. Each step gets its own line number too. */
    public static TestResult.Location of(Counterexample cex, String file) {
        CexPrinter.LineNumbers lines = CexPrinter.lineNumbers(cex);
        List<TestResult.Step> trace = new ArrayList<>();
        for (int i = 0; i < cex.steps().size(); i++) {
            Counterexample.Step step = cex.steps().get(i);
            String text = "step " + (i + 1) + ": " + OpText.of(step.op()) + " = "
                    + step.result().text();
            trace.add(new TestResult.Step(lines.steps().get(i), text));
        }
        return new TestResult.Location(file, lines.divergence(), rule(cex.divergence()), trace);
    }

    /** Points at line 1 of a file whose steps have failed in a replay. */
    public static TestResult.Location of(Divergence divergence, String file) {
        return new TestResult.Location(file, 1, rule(divergence), List.of());
    }

    /** Points at line 1 of a file that cannot be read, or no longer reproduces its failure. */
    public static TestResult.Location ofStaleFile(String file) {
        return new TestResult.Location(file, 1, Sarif.STALE, List.of());
    }

    /** The id of the SARIF rule: the first broken property, or else the kind of failure, such as {@code Crash}. */
    private static String rule(Divergence divergence) {
        String failure = divergence.failure().name();
        String kind = failure.charAt(0) + failure.substring(1).toLowerCase(Locale.ROOT);
        return divergence.broken().isEmpty() ? kind : divergence.broken().get(0);
    }
}
