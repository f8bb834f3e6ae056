package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.linux.series.coverage.ChangedLine.Status;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Decides whether enough of a series ran for a pass, and tells the user how to run the rest.
 *
 * <p>Coverage falls short if any of these holds:
 *
 * <ul>
 *   <li>none of the changed code is built or can run;
 *   <li>lines never ran because the run did not set a new {@link Knob} (a run-time setting, such as a sysctl);
 *   <li>a changed function never ran at all;
 *   <li>fewer than {@code failUnder} percent of the changed lines ran.
 * </ul>
 *
 * <p>A {@link Gap} is a group of lines that did not run for the same reason. Its <em>condition</em> is the last branch
 * that did run on the way to those lines. A gap is <em>behind a knob</em> if a new knob that the run did not set guards
 * it. Lines that the series deletes must run on the <em>base</em>, the kernel without the series; the reason {@code
 * NO_BASE} means that there was no working base.
 *
 * @param failUnder the percentage of the changed lines that must run; 0 accepts anything
 */
public record CoverageGate(int failUnder) {

    /**
     * Whether running more tests could improve a coverage that is too low. Lines behind an unset knob are ignored,
     * because no test can reach them.
     */
    public boolean wantsMoreSearch(CoverageReport report) {
        Set<ChangedLine> guarded = Set.copyOf(linesBehindKnobs(report));
        List<HunkCoverage> unguardedHunks =
                report.hunks().stream().map(hunk -> hunk.without(guarded)).toList();
        // Make a report without the guarded lines, and see whether that report would pass.
        CoverageReport rest = report.with(unguardedHunks, /* moreGaps= */ List.of());
        boolean fallsShort = shortfall(rest) != null;
        return fallsShort && !rest.gaps().isEmpty();
    }

    /** Why the coverage is too low for a pass, or null if it is enough. */
    public @Nullable String shortfall(CoverageReport report) {
        if (failUnder == 0 || report.lines().isEmpty()) {
            return null;
        }
        if (report.nothingBuilt()) {
            return whyNothingCanRun(report);
        }
        List<Knob> knobs = guardingKnobs(report);
        if (!knobs.isEmpty()) {
            String subject = knobs.size() == 1
                    ? "the new knob " + knobs.get(0).name() + " guards "
                    : knobs.size() + " new knobs guard ";
            return subject + Phrases.count(linesBehindKnobs(report).size(), "line") + " that never ran";
        }
        List<String> functions = functionsThatNeverRan(report);
        if (functions.size() == 1) {
            return "the changed function " + functions.get(0) + "() never ran";
        }
        if (!functions.isEmpty()) {
            return functions.size() + " changed functions never ran";
        }
        if (report.counted() == 0) {
            // The compiler has merged every changed line into other code, so none has an instruction of its own.
            return "cannot tell whether the changed lines ran: the compiler folded them";
        }
        // counted() is the number of lines that the percentage is based on. The test is ran / counted >= failUnder /
        // 100, without a division.
        boolean enough = 100L * report.count(Status.RAN) >= (long) failUnder * report.counted();
        return enough ? null : "only " + report.linesRan() + ", less than " + failUnder + "%";
    }

    /** Returns the reason for a report in which no changed line has an instruction that could run. */
    private static String whyNothingCanRun(CoverageReport report) {
        if (report.optimisedAway()) {
            return "cannot tell whether the changed lines ran: the compiler removed or merged them";
        }
        if (report.lines().stream().anyMatch(line -> line.reason().kind() == Reason.Kind.NO_BASE)) {
            return "no working base to run the deleted lines on";
        }
        return report.count(Status.NOT_BUILT) > 0
                ? "none of the changed code is built"
                : "none of the changed code can run in this kernel";
    }

    private static List<ChangedLine> linesBehindKnobs(CoverageReport report) {
        return report.gaps().stream()
                .filter(Gap::isBehindKnob)
                .flatMap(gap -> gap.lines().stream())
                .toList();
    }

    /**
     * Returns the changed functions that were never entered, except those that {@link #isOnlyCalledFromChangedBranch}
     * excuses.
     */
    private static List<String> functionsThatNeverRan(CoverageReport report) {
        return report.gaps().stream()
                .filter(gap -> gap.wholeFunction() && !isOnlyCalledFromChangedBranch(gap, report))
                .map(Gap::function)
                .distinct()
                .toList();
    }

    /**
     * Whether a function never ran only because it is called under a new or changed condition. The function is then
     * like the body of a new branch: it lowers the percentage, but does not fail the gate by itself. This leniency does
     * not apply if the condition tests a new knob.
     */
    private static boolean isOnlyCalledFromChangedBranch(Gap gap, CoverageReport report) {
        Condition condition = gap.condition();
        if (condition == null || !knobsTestedBefore(gap, report).isEmpty()) {
            return false;
        }
        // The condition is new or changed if its line is among the lines that the series adds.
        SourceLine place = new SourceLine(condition.path(), condition.line());
        return report.lines().stream()
                .anyMatch(line -> !line.deleted() && line.place().equals(place));
    }

    /**
     * Returns the new knobs that a gap's condition tests. Setting such a knob differently may make the gap's lines run.
     */
    private static List<Knob> knobsTestedBefore(Gap gap, CoverageReport report) {
        Condition condition = gap.condition();
        return report.knobs().stream()
                .filter(knob -> knob.writable() && condition != null && condition.tests(knob))
                .toList();
    }

    /** Returns the unset knobs that guard any gap. */
    private static List<Knob> guardingKnobs(CoverageReport report) {
        return report.gaps().stream()
                .flatMap(gap -> gap.knobs().stream())
                .distinct()
                .toList();
    }

    /** Says what did not run, and how to run it. */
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

    /** Returns lines of advice: the command-line options that may build or run the uncovered code. */
    public static List<String> advice(CoverageReport report) {
        List<String> lines = new ArrayList<>();
        Set<Knob> knobs = knobsWorthSetting(report);
        for (Knob knob : knobs) {
            lines.add(Output.oneLine("To test what it guards: " + knob.option()));
        }
        if (knobs.isEmpty() && !report.gaps().isEmpty()) {
            lines.add("To run code that a setting guards: --set PATH=VALUE");
        }
        if (report.lines().stream().anyMatch(CoverageGate::mayNeedConfig)) {
            String configLines = missingOptions(report);
            String commandLineOption = "--config FILE" + (configLines.isEmpty() ? "" : " with " + configLines);
            lines.addAll(wrap(/* prefix= */ "", "To build code that the config leaves out: " + commandLineOption));
        }
        return lines;
    }

    /** Returns the lines of output for one gap. */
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

    /**
     * Returns the knobs to suggest to the user. A knob is suggested if it guards a gap, or if it is tested on the way
     * to a function that never ran.
     */
    private static Set<Knob> knobsWorthSetting(CoverageReport report) {
        Set<Knob> knobs = new LinkedHashSet<>(guardingKnobs(report));
        for (Gap gap : report.gaps()) {
            if (gap.wholeFunction()) {
                knobs.addAll(knobsTestedBefore(gap, report));
            }
        }
        return knobs;
    }

    /**
     * Whether another config might build a line. That includes a line that the compiler has optimised away, since the
     * cause may be a false {@code IS_ENABLED()}.
     */
    private static boolean mayNeedConfig(ChangedLine line) {
        return line.status() == Status.NOT_BUILT && line.reason().kind() != Reason.Kind.NO_BASE;
    }

    /** The config lines that would build more of the series, separated by commas. */
    private static String missingOptions(CoverageReport report) {
        return report.lines().stream()
                .map(ChangedLine::reason)
                .filter(reason -> reason.kind() == Reason.Kind.OPTION)
                .flatMap(reason -> reason.names().stream())
                .distinct()
                .map(option -> option + "=y")
                .collect(Collectors.joining(", "));
    }

    /** Returns a text after a prefix, wrapped into lines for the terminal. */
    private static List<String> wrap(String prefix, String text) {
        return Wrap.words(prefix, Output.oneLine(text));
    }
}
