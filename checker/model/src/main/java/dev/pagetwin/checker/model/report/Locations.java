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
import java.util.stream.IntStream;

/** SARIF locations in counterexample files. */
public final class Locations {

    private Locations() {}

    /** The failure in a file that pagetwin wrote, with the steps as its trace. */
    public static TestResult.Location of(Counterexample cex, String file) {
        int failure = lineOf("diverge", cex);
        List<TestResult.Step> trace = new ArrayList<>();
        for (Counterexample.Step step : cex.steps()) {
            trace.add(new TestResult.Step(
                    failure - 1 - cex.allSteps().size() + trace.size(),
                    "step " + (trace.size() + 1) + ": " + OpText.of(step.op()) + " = "
                            + step.result().text()));
        }
        return new TestResult.Location(file, failure, rule(cex.divergence()), trace);
    }

    /** A replayed file that the target failed. */
    public static TestResult.Location of(Divergence divergence, String file) {
        return new TestResult.Location(file, 1, rule(divergence), List.of());
    }

    /** A file that cannot be read or no longer reproduces. */
    public static TestResult.Location stale(String file) {
        return new TestResult.Location(file, 1, Sarif.STALE, List.of());
    }

    private static String rule(Divergence divergence) {
        String failure = divergence.failure().name();
        String kind = failure.charAt(0) + failure.substring(1).toLowerCase(Locale.ROOT);
        return divergence.broken().isEmpty() ? kind : divergence.broken().get(0);
    }

    /** The number of the first line that starts with this keyword. */
    private static int lineOf(String word, Counterexample cex) {
        List<String> lines = Counterexamples.print(cex).lines().toList();
        return IntStream.range(0, lines.size())
                        .filter(i -> lines.get(i).startsWith(word + " "))
                        .findFirst()
                        .orElse(0)
                + 1;
    }
}
