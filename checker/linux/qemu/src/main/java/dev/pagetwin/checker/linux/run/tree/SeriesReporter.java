package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.linux.report.CoverageNotes;
import dev.pagetwin.checker.linux.report.KernelReport;
import dev.pagetwin.checker.linux.report.KernelSummary;
import dev.pagetwin.checker.linux.series.coverage.CoverageReport;
import dev.pagetwin.checker.linux.series.patch.OrderingChange;
import dev.pagetwin.checker.linux.verdict.SeriesEvidence.ChangedOrdering;
import dev.pagetwin.checker.linux.verdict.VerdictTable;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Makes the final report on a series: adds its coverage and changes of memory ordering, and then bisects. */
record SeriesReporter(Session session) {
    static final String PASSED = "no new failure";

    KernelReport report(List<TestResult> tested, CoverageReport coverage, String passMessage) {
        KernelSummary summary = session.summary();
        List<TestResult> results = new ArrayList<>(tested);
        ChangedOrdering ordering =
                new ChangedOrdering(OrderingChange.findIn(session.series().changes()));
        if (!ordering.changes().isEmpty()) {
            results.add(VerdictTable.judge(ordering));
            CoverageNotes.reportChangedOrdering(summary, ordering);
        }
        writeLcov(coverage);
        RunContext context = session.context();
        List<TestResult> withCoverage = CoverageNotes.addCoverage(
                summary, results, coverage, session.request().coverageGate(), context.stop());
        KernelReport decided = summary.report(withCoverage, context, passMessage);
        // If this needs a kernel build, the verdict is printed first.
        return session.attribution().bisectAndExplain(decided);
    }

    void writeLcov(CoverageReport coverage) {
        Path file = session.request().lcov();
        if (file != null) {
            session.context().tryWrite(() -> Output.write(file, coverage.lcov()));
        }
    }
}
