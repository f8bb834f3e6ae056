package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.linux.series.coverage.ChangedLine.Status;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Tells the user which code of a series did not run, and which options may make it run. */
public final class CoverageAdvice {
    private CoverageAdvice() {}

    public static String explain(CoverageReport report) {
        List<String> lines = new ArrayList<>();
        report.gaps().forEach(gap -> lines.addAll(describe(gap)));
        lines.addAll(advice(report));
        if (!report.gaps().isEmpty()) {
            lines.add("To run it with your own litmus test, C file or selftest: check --run FILE");
        }
        lines.add("To accept untested code: --fail-under 0");
        return String.join("\n", lines);
    }

    private static List<String> describe(Gap gap) {
        List<String> lines = new ArrayList<>(wrap("never ran: ", gap.place()));
        Condition condition = gap.condition();
        if (condition != null) {
            lines.addAll(wrap("  last condition that ran: ", condition.toString()));
        }
        if (gap.isBehindKnob()) {
            String names = gap.knobs().stream().map(Knob::name).collect(Collectors.joining(", "));
            lines.addAll(wrap("  depends on: ", names));
        }
        return lines;
    }

    public static List<String> advice(CoverageReport report) {
        List<String> lines = new ArrayList<>();
        Set<Knob> knobs = knobsWorthSetting(report);
        for (Knob knob : knobs) {
            lines.add(Output.oneLine("To test what it guards: " + knob.option()));
        }
        if (knobs.isEmpty() && !report.gaps().isEmpty()) {
            lines.add("To run code that a setting guards: --set PATH=VALUE");
        }
        if (report.lines().stream().anyMatch(CoverageAdvice::mayNeedConfig)) {
            String configLines = missingOptions(report);
            String commandLineOption = "--config FILE" + (configLines.isEmpty() ? "" : " with " + configLines);
            lines.addAll(wrap(/* prefix= */ "", "To build code that the config leaves out: " + commandLineOption));
        }
        return lines;
    }

    /** For a function that never ran, this includes the writable knobs in the last condition before it, even if set. */
    private static Set<Knob> knobsWorthSetting(CoverageReport report) {
        Set<Knob> knobs = new LinkedHashSet<>(report.guardingKnobs());
        for (Gap gap : report.gaps()) {
            if (gap.wholeFunction()) {
                knobs.addAll(report.knobsTestedBefore(gap));
            }
        }
        return knobs;
    }

    /** Includes a line that was optimised away, since the cause may be a false {@code IS_ENABLED()}. */
    private static boolean mayNeedConfig(ChangedLine line) {
        // A deleted line, with no working base to run it on.
        boolean lacksUnpatchedKernel = line.reason().kind() == Reason.Kind.NO_BASE;
        return line.status() == Status.NOT_BUILT && !lacksUnpatchedKernel;
    }

    private static String missingOptions(CoverageReport report) {
        return report.lines().stream()
                .map(ChangedLine::reason)
                .filter(reason -> reason.kind() == Reason.Kind.OPTION)
                .flatMap(reason -> reason.names().stream())
                .distinct()
                .map(option -> option + "=y")
                .collect(Collectors.joining(", "));
    }

    private static List<String> wrap(String prefix, String text) {
        return Wrap.words(prefix, Output.oneLine(text));
    }
}
