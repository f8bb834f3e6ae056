package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.report.KernelReport.Note;
import dev.pagetwin.checker.linux.report.KernelReport.Relevance;
import dev.pagetwin.checker.linux.series.coverage.ChangedLine.Status;
import dev.pagetwin.checker.linux.series.coverage.CoverageAdvice;
import dev.pagetwin.checker.linux.series.coverage.CoverageGate;
import dev.pagetwin.checker.linux.series.coverage.CoverageReport;
import dev.pagetwin.checker.linux.verdict.ExtentEvidence.LineCoverage;
import dev.pagetwin.checker.linux.verdict.SeriesEvidence.ChangedOrdering;
import dev.pagetwin.checker.linux.verdict.VerdictTable;
import java.util.List;
import java.util.stream.Stream;

/** Notes which changed lines of a patch have run. A gap is a group of them that never ran. */
public final class CoverageNotes {
    private CoverageNotes() {}

    /** Returns {@code results} plus one on the coverage, unless the run ended at boot or was interrupted. */
    public static List<TestResult> addCoverage(
            KernelSummary summary, List<TestResult> results, CoverageReport measured, CoverageGate gate, Stop stop) {
        if (summary.hasEndedAtBoot()) {
            summary.setCoverage(withoutGaps(measured));
            summary.note(Topic.COVERAGE, "unknown, since the run ended at boot");
            return results;
        }
        // An interrupted run might still have reached the remaining lines, so it reports no gaps.
        boolean interrupted = stop.shouldStop();
        CoverageReport report = interrupted ? withoutGaps(measured) : measured;
        TestResult coverageResult = VerdictTable.judge(new LineCoverage(gate, report));
        summary.note(Topic.COVERAGE, report.summary() + (interrupted ? "; the run was interrupted" : ""));
        summary.setCoverage(report);
        boolean passes =
                coverageResult.verdict() == Verdict.PASS && results.stream().noneMatch(TestResult::isNewFailure);
        describeUntestedLines(summary, report, passes, interrupted);
        return interrupted
                ? results
                : Stream.concat(results.stream(), Stream.of(coverageResult)).toList();
    }

    private static CoverageReport withoutGaps(CoverageReport measured) {
        return new CoverageReport(measured.hunks(), /* gaps= */ List.of(), measured.knobs());
    }

    /**
     * The brief report shows gaps only if the run passes. After a failed test, testing may have ended early, so they
     * mean little. If coverage is too low, its result already lists them.
     */
    private static void describeUntestedLines(
            KernelSummary summary, CoverageReport report, boolean passes, boolean interrupted) {
        boolean passedUninterrupted = passes && !interrupted;
        if (passedUninterrupted && !report.gaps().isEmpty() && report.count(Status.RAN) == 0) {
            summary.addCaveat("the patch is untested");
        }
        Relevance relevanceOfGaps = passes ? Relevance.THIS_RUN : Relevance.DETAIL;
        report.gaps().forEach(gap -> summary.addNote(new Note(Topic.UNTESTED, gap.text(), relevanceOfGaps)));
        report.places(Status.NOT_BUILT).forEach(place -> summary.note(Topic.UNTESTED, "not built, " + place));
        if (passedUninterrupted) {
            CoverageAdvice.advice(report).forEach(advice -> summary.note(Topic.UNTESTED, advice));
        }
        // A FOLDED line has no instruction of its own, and an EXEMPT line cannot run in this guest.
        report.places(Status.FOLDED).forEach(place -> summary.note(Topic.UNCOUNTED, place));
        report.places(Status.EXEMPT).forEach(place -> summary.note(Topic.UNCOUNTED, place));
    }

    /** Notes that the patch changes barriers or marked accesses, whose ordering QEMU cannot test. */
    public static void reportChangedOrdering(KernelSummary summary, ChangedOrdering ordering) {
        summary.addCaveat(ordering.message());
        ordering.changes()
                .forEach(change ->
                        summary.note(Topic.UNTESTED, "the ordering of " + change.primitive() + " in " + change.path()));
    }
}
