package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.series.coverage.ChangedLine.Status;
import dev.pagetwin.checker.linux.series.coverage.binary.SourceLine;
import dev.pagetwin.checker.linux.series.coverage.knob.Knob;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Decides whether the tests have run enough of a patch series for a pass. If not, {@link CoverageAdvice} tells how to
 * run the rest.
 *
 * <p>Coverage falls short if any of these holds:
 *
 * <ul>
 *   <li>no changed code is both built and able to run;
 *   <li>lines never ran because the run did not set a new {@link Knob} (a run-time setting, such as a sysctl);
 *   <li>a changed function never ran at all, unless {@link #isOnlyCalledFromChangedBranch} excuses it;
 *   <li>each changed line is folded or exempt (see {@link Status}), so none is known to have run;
 *   <li>fewer than {@code failUnder} percent of the changed lines ran, not counting folded and exempt lines.
 * </ul>
 *
 * <p>A {@link Gap} is a group of changed lines in one function that are built, but never ran.
 *
 * @param failUnder the percentage of the changed lines that must run; 0 accepts anything
 */
public record CoverageGate(int failUnder) {

    /**
     * Whether the coverage is too low, and running more tests could improve it. Lines that depend on an unset knob are
     * ignored, because no test can reach them.
     */
    public boolean wantsMoreSearch(CoverageReport report) {
        Set<ChangedLine> behindKnobs = Set.copyOf(report.linesBehindKnobs());
        List<HunkCoverage> remainingHunks =
                report.hunks().stream().map(hunk -> hunk.without(behindKnobs)).toList();
        CoverageReport remaining = report.withHunks(remainingHunks, /* moreGaps= */ List.of());
        boolean fallsShort = whyTooLow(remaining) != null;
        return fallsShort && !remaining.gaps().isEmpty();
    }

    /** Why the coverage is too low for a pass, or null if it is enough. */
    public @Nullable String whyTooLow(CoverageReport report) {
        if (failUnder == 0 || report.lines().isEmpty()) {
            return null;
        }
        if (report.hasNoRunnableLine()) {
            return whyNothingCanRun(report);
        }
        List<Knob> knobs = report.guardingKnobs();
        if (!knobs.isEmpty()) {
            String subject = knobs.size() == 1
                    ? "the new knob " + knobs.get(0).name() + " guards "
                    : knobs.size() + " new knobs guard ";
            return subject + Phrases.count(report.linesBehindKnobs().size(), "line") + " that never ran";
        }
        List<String> functions = functionsThatNeverRan(report);
        if (functions.size() == 1) {
            return "the changed function " + functions.get(0) + "() never ran";
        }
        if (!functions.isEmpty()) {
            return functions.size() + " changed functions never ran";
        }
        if (report.linesExpectedToRun() == 0) {
            // Each changed line is exempt, or the compiler has merged it into other code.
            return "cannot tell whether the changed lines ran: the compiler folded them";
        }
        boolean reachesPercentage = 100L * report.count(Status.RAN) >= (long) failUnder * report.linesExpectedToRun();
        return reachesPercentage ? null : "only " + report.linesRan() + ", less than " + failUnder + "%";
    }

    /** Returns the reason for a report in which no changed line has an instruction that could run. */
    private static String whyNothingCanRun(CoverageReport report) {
        if (report.hasLineOptimisedAway()) {
            return "cannot tell whether the changed lines ran: the compiler removed or merged them";
        }
        // The base is the kernel without the series. Only that kernel can run the lines that the series deletes.
        if (report.lines().stream().anyMatch(line -> line.reason().kind() == Reason.Kind.NO_BASE)) {
            return "no working base to run the deleted lines on";
        }
        return report.count(Status.NOT_BUILT) > 0
                ? "none of the changed code is built"
                : "none of the changed code can run in this kernel";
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
     * Whether a function never ran only because its call is under a condition that the series adds or changes. The
     * function is then treated like the body of a new branch: it lowers the percentage, but is no failure by itself.
     * Returns false if the condition tests a new, writable knob.
     */
    private static boolean isOnlyCalledFromChangedBranch(Gap gap, CoverageReport report) {
        // The last condition that ran on the way to the function, or null if none was found.
        Condition condition = gap.condition();
        if (condition == null || !report.knobsTestedBefore(gap).isEmpty()) {
            return false;
        }
        // The condition is new or changed if its line is among the lines that the series adds.
        SourceLine place = new SourceLine(condition.path(), condition.line());
        return report.lines().stream()
                .anyMatch(line -> !line.deleted() && line.sourceLine().equals(place));
    }
}
