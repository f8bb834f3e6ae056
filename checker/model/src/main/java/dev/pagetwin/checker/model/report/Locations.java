package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.common.report.Sarif;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.twin.Divergence;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Says at which line of a counterexample file a result belongs. SARIF reports need that, so that a code review tool can
 * annotate the file.
 */
public final class Locations {

    private Locations() {}

    /** The failure in a file that pagetwin wrote, with the steps as its trace. */
    public static TestResult.Location of(Counterexample cex, String file) {
        int failureLine = lineOf("diverge", cex);
        // The file has one line for each step, and then one line before that of the failure.
        int firstStepLine = failureLine - 1 - cex.allSteps().size();
        List<TestResult.Step> trace = new ArrayList<>();
        for (int i = 0; i < cex.steps().size(); i++) {
            Counterexample.Step step = cex.steps().get(i);
            String text = "step " + (i + 1) + ": " + OpText.of(step.op()) + " = "
                    + step.result().text();
            trace.add(new TestResult.Step(firstStepLine + i, text));
        }
        return new TestResult.Location(file, failureLine, rule(cex.divergence()), trace);
    }

    /** A replayed file that the target failed. */
    public static TestResult.Location of(Divergence divergence, String file) {
        return new TestResult.Location(file, 1, rule(divergence), List.of());
    }

    /** A file that cannot be read or no longer reproduces. */
    public static TestResult.Location ofStaleFile(String file) {
        return new TestResult.Location(file, 1, Sarif.STALE, List.of());
    }

    /** The id of the SARIF rule: the first broken property, or else the kind of failure, such as {@code Crash}. */
    private static String rule(Divergence divergence) {
        String failure = divergence.failure().name();
        String kind = failure.charAt(0) + failure.substring(1).toLowerCase(Locale.ROOT);
        return divergence.broken().isEmpty() ? kind : divergence.broken().get(0);
    }

    /** The number of the first line that starts with this keyword. */
    private static int lineOf(String word, Counterexample cex) {
        List<String> lines = Counterexamples.print(cex).lines().toList();
        for (int i = 0; i < lines.size(); i++) {
            if (lines.get(i).startsWith(word + " ")) {
                return i + 1;
            }
        }
        return 1;
    }
}
