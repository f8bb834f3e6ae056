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

/**
 * Makes the final report of a command on a patch series. It adds the results that concern the series as a whole, which
 * are its coverage and its changes to memory ordering. Then it has {@link Attribution} find the patch that causes each
 * failure.
 */
record SeriesReporter(Session session) {
    /** The message of a PASS verdict for a series. */
    static final String PASSED = "no new failure";

    /** Makes the report on a series, with the verdict on its coverage, and then bisects for its failures. */
    KernelReport report(List<TestResult> tested, CoverageReport coverage, String passMessage) {
        KernelSummary summary = session.summary();
        List<TestResult> results = new ArrayList<>(tested);
        // Changes to memory barriers and similar primitives get a result of their own.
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
        // Finds the patch that causes each failure. If that needs a kernel build, the verdict is printed first.
        return session.attribution().bisectAndExplain(decided);
    }

    /** Writes the coverage in lcov's format, if the user has named a file for it. */
    void writeLcov(CoverageReport coverage) {
        Path file = session.request().lcov();
        if (file != null) {
            session.context().tryWrite(() -> Output.write(file, coverage.lcov()));
        }
    }
}
