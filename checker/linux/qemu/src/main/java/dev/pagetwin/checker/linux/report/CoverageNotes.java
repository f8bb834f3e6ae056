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

/**
 * Adds notes to the report of a run ({@link KernelSummary}) that say which changed lines of a patch have run. A
 * <em>gap</em> is a group of changed lines that never ran, with an explanation.
 */
public final class CoverageNotes {
    private CoverageNotes() {}

    /**
     * Adds the notes on which changed lines have run. Returns {@code results} plus one further result, which says
     * whether enough changed lines have run. That result is not added if the run ended at boot or was interrupted.
     *
     * @param gate the coverage that {@code --fail-under} demands
     */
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

    /** A copy that keeps the status of each line, but lists no gaps. */
    private static CoverageReport withoutGaps(CoverageReport measured) {
        return new CoverageReport(measured.hunks(), /* gaps= */ List.of(), measured.knobs());
    }

    /**
     * Notes the changed lines that did not run, or that do not count towards the coverage.
     *
     * <p>The brief report shows the gaps only if the run passes. Otherwise they are a {@link Relevance#DETAIL}, which
     * only the complete report has. A run can fail in two ways. If a test has failed, testing may have ended early, so
     * the gaps mean little. If the coverage is too low, the failing result of the coverage check already lists them.
     *
     * @param passes whether enough lines have run, and no test has a new failure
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
        // Two kinds of lines do not count. A FOLDED line has no instruction of its own, although the code near it
        // has run. An EXEMPT line cannot run in this guest, whatever the test program.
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
