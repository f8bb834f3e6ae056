package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.series.coverage.ChangedLine.Status;
import dev.pagetwin.checker.linux.series.coverage.binary.SourceLine;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Decides whether the tests have run enough of a series for a pass.
 *
 * @param failUnder the percentage of the changed lines that must run; 0 accepts anything
 */
public record CoverageGate(int failUnder) {

    /** Ignores the lines behind an unset knob, because no test can reach them. */
    public boolean wantsMoreSearch(CoverageReport report) {
        Set<ChangedLine> behindKnobs = Set.copyOf(report.linesBehindKnobs());
        List<HunkCoverage> remainingHunks =
                report.hunks().stream().map(hunk -> hunk.without(behindKnobs)).toList();
        CoverageReport remaining = report.withHunks(remainingHunks, /* moreGaps= */ List.of());
        boolean fallsShort = whyTooLow(remaining) != null;
        return fallsShort && !remaining.gaps().isEmpty();
    }

    /** Null if the coverage is enough. */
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

    private static String whyNothingCanRun(CoverageReport report) {
        if (report.hasLineOptimisedAway()) {
            return "cannot tell whether the changed lines ran: the compiler removed or merged them";
        }
        if (report.lines().stream().anyMatch(line -> line.reason().kind() == Reason.Kind.NO_BASE)) {
            return "no working base to run the deleted lines on";
        }
        return report.count(Status.NOT_BUILT) > 0
                ? "none of the changed code is built"
                : "none of the changed code can run in this kernel";
    }

    private static List<String> functionsThatNeverRan(CoverageReport report) {
        return report.gaps().stream()
                .filter(gap -> gap.wholeFunction() && !isOnlyCalledFromChangedBranch(gap, report))
                .map(Gap::function)
                .distinct()
                .toList();
    }

    /**
     * A function that is called only under a changed condition is treated like the body of a new branch: it lowers the
     * percentage, but is no failure by itself.
     */
    private static boolean isOnlyCalledFromChangedBranch(Gap gap, CoverageReport report) {
        Condition condition = gap.condition();
        if (condition == null || !report.knobsTestedBefore(gap).isEmpty()) {
            return false;
        }
        SourceLine place = new SourceLine(condition.path(), condition.line());
        return report.lines().stream()
                .anyMatch(line -> !line.deleted() && line.sourceLine().equals(place));
    }
}
