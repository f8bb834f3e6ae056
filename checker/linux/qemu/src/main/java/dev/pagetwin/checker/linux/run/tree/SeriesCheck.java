package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.linux.report.KernelReport;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.run.Guests;
import dev.pagetwin.checker.linux.run.KernelRun;
import dev.pagetwin.checker.linux.run.UserTests;
import dev.pagetwin.checker.linux.series.coverage.CoverageReport;
import dev.pagetwin.checker.linux.series.coverage.PatchCoverage;
import dev.pagetwin.checker.linux.verdict.ExtentEvidence.LineCoverage;
import dev.pagetwin.checker.linux.verdict.VerdictTable;
import java.util.BitSet;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/** Runs the stages of {@code linux check} on a built series. */
record SeriesCheck(Session session, PatchCoverage coverage, List<TestResult> modelFailures) {
    /** Whether a search could change the verdict. */
    boolean isWorthSearching() {
        // Only the kinds of the changed lines matter here, so measure as if nothing had run.
        BitSet nothingExecuted = new BitSet();
        CoverageReport lines = coverage.measureLinesOnly(nothingExecuted);
        // The config may leave out all changed code. A line that is optimised away counts as built, since it may have
        // changed the code around it.
        boolean isNoChangedCodeBuilt = lines.hasNoRunnableLine()
                && !lines.hasLineOptimisedAway()
                && coverage.instructionsToAimAt().isEmpty();
        boolean changesOnlyComments = !coverage.changesCode();
        if (changesOnlyComments) {
            return false;
        }
        if (isNoChangedCodeBuilt) {
            // No changed line can run, so if --fail-under demands coverage, no search can make the series pass.
            return VerdictTable.passes(new LineCoverage(session.request().coverageGate(), lines));
        }
        return true;
    }

    KernelReport reportWithoutBoot() {
        session.summary()
                .note(Topic.KERNEL, "Linux " + session.kernels().patched().release() + ", not booted");
        return new SeriesReporter(session)
                .report(
                        modelFailures,
                        coverage.measureLinesOnly(new BitSet()),
                        "no code changed; the series builds, and no search was needed");
    }

    KernelReport run(UserTests tests, Guests guests) {
        coverage.pageTableLayoutAdvice().forEach(note -> session.summary().note(Topic.LAYOUT, note));
        KernelPair pair = KernelPair.bootForSearch(session, coverage, guests);
        CoverageStage coverageStage = new CoverageStage(pair);
        LockdepStage lockdep = new LockdepStage(session);
        Budgets budgets = planBudgets(pair, lockdep);

        KernelPair firstPair = pair.withBudget(budgets.forFirstSearch());
        SeriesResults results = firstPair.runAndExplainFailures(run -> runFirstSearch(firstPair, run, tests, budgets));

        results = coverageStage.runSamplesOnBase(results);
        results = coverageStage.searchDeletedLines(results, budgets);
        results = results.plusTests(modelFailures);

        CoverageReport coverageWithoutLockdep = coverage.measure(results.ranOnPatched());
        results = lockdep.run(results, coverageWithoutLockdep, tests, budgets);
        return new SeriesReporter(session)
                .report(results.tests(), coverageStage.measure(results), SeriesReporter.PASSED);
    }

    private Budgets planBudgets(KernelPair pair, LockdepStage lockdep) {
        Set<Budgets.Purpose> planned = EnumSet.of(Budgets.Purpose.FIRST);
        BaseKernel base = pair.base();
        if (base != null && !base.deletedLines().isEmpty()) {
            planned.add(Budgets.Purpose.DELETED_LINES);
        }
        if (lockdep.isPlanned()) {
            planned.add(Budgets.Purpose.LOCKDEP);
        }
        return new Budgets(session.context().budget(), planned);
    }

    private void runFirstSearch(KernelPair pair, KernelRun run, UserTests tests, Budgets budgets) {
        if (session.request().failFast() && hasFailingFeatureDifference(pair, run)) {
            session.summary().note(Topic.SKIPPED, "the search, because of --fail-fast");
            return;
        }
        tests.runThenSearch(
                run,
                pair.treeContext(run),
                () -> pair.search(
                        run,
                        budgets.indexingOfFirstSearch(),
                        /* earlier= */ SeriesResults.NONE,
                        /* firstCalls= */ List.of()));
        if (session.kernels().hasLockdep() && run.regressions().isEmpty()) {
            new LockOrder(run).check(run.callsReachingPatch());
        }
    }

    private boolean hasFailingFeatureDifference(KernelPair pair, KernelRun run) {
        return new FeatureComparison(pair).differences(run.features()).stream().anyMatch(session.context()::failsRun);
    }
}
