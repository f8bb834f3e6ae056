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

/**
 * The stages of {@code linux check} on a patch series whose kernels are built. The base is the kernel without the
 * series. {@link #run} passes {@link SeriesResults} through these stages:
 *
 * <ol>
 *   <li>{@link KernelPair} boots both kernels, runs the user's tests, and searches for failures.
 *   <li>{@link CoverageStage} tries to cover the lines that the series deletes, which only the base can run.
 *   <li>{@link LockdepStage} searches again with lockdep, if the series changes locking.
 *   <li>{@link SeriesReporter} makes the report, and bisects the series for each failure.
 * </ol>
 *
 * @param coverage maps the changed lines to instructions of the patched kernel
 * @param modelFailures the failures that the {@link ModelStage} has found before the build
 */
record SeriesCheck(Session session, PatchCoverage coverage, List<TestResult> modelFailures) {
    /** Whether a search could change the verdict. */
    boolean isWorthSearching() {
        BitSet nothingExecuted = new BitSet();
        CoverageReport lines = coverage.measureLinesOnly(nothingExecuted);
        // A line that the compiler has optimised away was still compiled, and may have changed the behaviour.
        boolean isNoChangedCodeBuilt = lines.hasNoRunnableLine()
                && !lines.hasLineOptimisedAway()
                && coverage.changedInstructions().isEmpty();
        boolean changesOnlyComments = !coverage.changesCode();
        if (changesOnlyComments) {
            return false;
        }
        if (isNoChangedCodeBuilt) {
            // The verdict is then INCONCLUSIVE whatever a search finds, unless --fail-under requires no coverage.
            return VerdictTable.passes(new LineCoverage(session.request().coverageGate(), lines));
        }
        return true;
    }

    /** The report on a series that is not worth a search. */
    KernelReport reportWithoutBoot() {
        session.summary()
                .note(Topic.KERNEL, "Linux " + session.kernels().patched().release() + ", not booted");
        return new SeriesReporter(session)
                .report(
                        modelFailures,
                        coverage.measureLinesOnly(new BitSet()),
                        "no code changed; the series builds, and no search was needed");
    }

    /** Runs all stages, and returns the report. */
    KernelReport run(UserTests tests, Guests guests) {
        // Tell the user if changed lines depend on a page table layout that this kernel does not use.
        coverage.pageTableLayoutAdvice().forEach(note -> session.summary().note(Topic.LAYOUT, note));
        KernelPair pair = KernelPair.bootForSearch(session, coverage, guests);
        CoverageStage coverageStage = new CoverageStage(pair);
        LockdepStage lockdep = new LockdepStage(session);
        Budgets budgets = planBudgets(pair, lockdep);

        KernelPair firstPair = pair.withBudget(budgets.forFirstSearch());
        SeriesResults results = firstPair.runAndBlame(run -> runFirstSearch(firstPair, run, tests, budgets));

        results = coverageStage.runSamplesOnBase(results);
        results = coverageStage.searchDeletedLines(results, budgets);
        results = results.plusTests(modelFailures);

        CoverageReport coverageWithoutLockdep = coverage.measure(results.ranOnPatched());
        results = lockdep.run(results, coverageWithoutLockdep, tests, budgets);
        return new SeriesReporter(session)
                .report(results.tests(), coverageStage.measure(results), SeriesReporter.PASSED);
    }

    /** Divides the budget among the searches that this series may need. */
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

    /** Runs the user's tests and the main search. If the kernel has lockdep, the lock order is checked too. */
    private void runFirstSearch(KernelPair pair, KernelRun run, UserTests tests, Budgets budgets) {
        if (session.request().failFast() && hasFailingFeatureDifference(pair, run)) {
            session.summary().note(Topic.SKIPPED, "the search, because of --fail-fast");
            return;
        }
        tests.runThenSearch(
                run,
                pair.forUserTests(run),
                () -> pair.search(
                        run,
                        budgets.indexingOfFirstSearch(),
                        /* earlier= */ SeriesResults.NONE,
                        /* firstCalls= */ List.of()));
        if (session.kernels().hasLockdep() && run.regressions().isEmpty()) {
            new LockOrder(run).check(run.callsReachingPatch());
        }
    }

    /** Whether the kernels differ in a feature in a way that fails the run, as when the patch breaks zswap. */
    private boolean hasFailingFeatureDifference(KernelPair pair, KernelRun run) {
        return new FeatureComparison(pair).differences(run.features()).stream().anyMatch(session.context()::failsRun);
    }
}
