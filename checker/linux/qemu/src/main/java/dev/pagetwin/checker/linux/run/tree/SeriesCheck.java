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
 * Runs {@code linux check} on a patch series, once the patched kernel and the base (the kernel without the series) are
 * built. {@link #run} collects {@link SeriesResults} from these stages:
 *
 * <ol>
 *   <li>{@link KernelPair} boots both kernels, runs the user's tests, and searches for failures.
 *   <li>{@link CoverageStage} tries to cover the lines that the series deletes, which only the base can run.
 *   <li>{@link LockdepStage} searches again with lockdep, if the series changes locking.
 *   <li>{@link SeriesReporter} makes the report, and bisects the series for each failure.
 * </ol>
 *
 * @param coverage maps the changed lines to instructions of the patched kernel
 * @param modelFailures the failures that {@link ModelStage} has found before the build, by running changed C files in
 *     the Java model
 */
record SeriesCheck(Session session, PatchCoverage coverage, List<TestResult> modelFailures) {
    /** Whether a search could change the verdict. */
    boolean isWorthSearching() {
        // Only the kinds of the changed lines matter here, so measure as if nothing had run.
        BitSet nothingExecuted = new BitSet();
        CoverageReport lines = coverage.measureLinesOnly(nothingExecuted);
        // The kernel's config may leave out all of the changed code. A line that the compiler has optimised away does
        // count as built, since it may have changed the code around it.
        boolean isNoChangedCodeBuilt = lines.hasNoRunnableLine()
                && !lines.hasLineOptimisedAway()
                && coverage.instructionsToAimAt().isEmpty();
        boolean changesOnlyComments = !coverage.changesCode();
        if (changesOnlyComments) {
            return false;
        }
        if (isNoChangedCodeBuilt) {
            // No changed line can run. If --fail-under demands some coverage, the series cannot pass, whatever a search
            // finds. So search only if the coverage passes as it is.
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
        SeriesResults results = firstPair.runAndExplainFailures(run -> runFirstSearch(firstPair, run, tests, budgets));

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

    /**
     * Runs the user's tests and the first search. If they find no new bug and the kernel has lockdep, checks the lock
     * order too.
     */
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

    /**
     * Whether the two kernels differ in the features that they support, and that fails the run: say, zswap is broken.
     */
    private boolean hasFailingFeatureDifference(KernelPair pair, KernelRun run) {
        return new FeatureComparison(pair).differences(run.features()).stream().anyMatch(session.context()::failsRun);
    }
}
