package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.common.report.Sarif;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.model.cex.CexPrinter;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds the line of a design or a counterexample that a SARIF report annotates.
 */
public final class Locations {

    private static final Pattern SOURCE_LINE = Pattern.compile("([^\\s(]+\\.(?:java|c|h)):([1-9][0-9]{0,8})");

    private Locations() {}

    /**
     * The design's first line that the report names, or its top. {@code inSteps} if it is built in or has no source.
     */
    public static TestResult.Location inDesign(Design design, List<String> reportLines, TestResult.Location inSteps) {
        if (Designs.isBuiltIn(design)) {
            return inSteps;
        }
        List<String> places = new ArrayList<>(reportLines);
        for (Class<?> type : design.origin().classes()) {
            places.add(type.getNestHost().getSimpleName() + ".java:1");
        }
        Matcher place = SOURCE_LINE.matcher(String.join("\n", places));
        while (place.find()) {
            Path source = design.origin().findSource(String.valueOf(place.group(1)));
            if (source != null) {
                int line = Integer.parseInt(String.valueOf(place.group(2)));
                return new TestResult.Location(source.toString(), line, inSteps.rule(), inSteps.trace());
            }
        }
        return inSteps;
    }

    public static TestResult.Location of(Counterexample cex, String file) {
        CexPrinter.LineNumbers lines = CexPrinter.lineNumbers(cex);
        List<TestResult.Step> trace = new ArrayList<>();
        for (int i = 0; i < cex.steps().size(); i++) {
            Counterexample.Step step = cex.steps().get(i);
            String text = "step " + (i + 1) + ": " + OpText.of(step.op()) + " = "
                    + step.result().text();
            trace.add(new TestResult.Step(file, lines.steps().get(i), text));
        }
        return new TestResult.Location(file, lines.divergence(), rule(cex.divergence()), trace);
    }

    public static TestResult.Location of(Divergence divergence, String file) {
        return new TestResult.Location(file, 1, rule(divergence), List.of());
    }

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
