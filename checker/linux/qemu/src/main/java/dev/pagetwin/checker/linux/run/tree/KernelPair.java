package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.run.ChangeResults;
import dev.pagetwin.checker.linux.run.ExploreRequest;
import dev.pagetwin.checker.linux.run.Guests;
import dev.pagetwin.checker.linux.run.KernelRun;
import dev.pagetwin.checker.linux.run.KernelSearch;
import dev.pagetwin.checker.linux.run.OverallProgress;
import dev.pagetwin.checker.linux.run.UserTests;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.series.coverage.CoverageGate;
import dev.pagetwin.checker.linux.series.coverage.PatchCoverage;
import dev.pagetwin.checker.linux.verdict.ComparisonEvidence.IncompleteComparison;
import dev.pagetwin.checker.linux.verdict.ExtentEvidence.OnlySkips;
import dev.pagetwin.checker.linux.verdict.VerdictTable;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A kernel with a patch series and its base (the kernel without the series), each in a QEMU guest. {@link LinuxRun}
 * uses a pair to run a command, such as a search for failures, on the patched kernel. The base tells new failures from
 * old failures.
 *
 * <p>A command gets a {@link KernelRun}, through which it tests the kernel and records what it finds. Afterwards,
 * {@link Blame} looks for the changed code that causes each new failure.
 *
 * @param session the budget, settings and results of this round of testing
 * @param coverage maps the changed lines to instructions of the patched kernel
 * @param patchedVmConfig the settings of the patched kernel's QEMU guest, which reports the changed code that it runs
 * @param patched runs programs on the patched kernel, in a guest with those settings
 * @param base null if it does not build or boot
 */
record KernelPair(
        Session session,
        PatchCoverage coverage,
        VmConfig patchedVmConfig,
        Runner patched,
        @Nullable BaseKernel base) {
    /** When the command ends, {@link Blame} gets this fraction of what is left of the progress bar. */
    private static final double BLAME_PROGRESS = 0.9;

    /** Boots the base. The patched kernel boots when it is first used. */
    static KernelPair boot(Session session, PatchCoverage coverage, Guests guests) {
        VmConfig vm = patchedVm(session, coverage);
        return new KernelPair(session, coverage, vm, guests.runner(vm), BaseKernel.boot(session, coverage, guests));
    }

    /**
     * Like {@link #boot}, but also boots the guests for the first two threads of a search in the background, unless the
     * search uses a cluster or only one thread.
     */
    static KernelPair bootForSearch(Session session, PatchCoverage coverage, Guests guests) {
        boolean searchesOnCluster = session.settings().cluster() != null;
        if (searchesOnCluster || session.settings().threads(session.context()) == 1) {
            return boot(session, coverage, guests);
        }
        VmConfig vm = patchedVm(session, coverage);
        Runner patched = guests.runner(vm);
        // With --fail-fast, the search may end before its second thread starts.
        boolean bootsForSecondThread = !session.request().failFast();
        guests.bootAhead(patched, /* count= */ bootsForSecondThread ? 2 : 1);
        BaseKernel base = BaseKernel.boot(session, coverage, guests);
        if (base != null && bootsForSecondThread) {
            // The first thread uses the base's guest that has just booted, so only one more is needed.
            guests.bootAhead(base.runner(), /* count= */ 1);
        }
        return new KernelPair(session, coverage, vm, patched, base);
    }

    /** The guest of the patched kernel, set up to record which changed instructions and branches run. */
    private static VmConfig patchedVm(Session session, PatchCoverage coverage) {
        BitSet watchedCode = (BitSet) coverage.instructionsToAimAt().clone();
        watchedCode.or(coverage.changedBranches(session.kernels().sourceLookup()));
        return session.vm(session.kernels().patched()).withChangedCode(watchedCode);
    }

    KernelPair withBudget(Budget budget) {
        return new KernelPair(session.withBudget(budget), coverage, patchedVmConfig, patched, base);
    }

    /**
     * Runs a command on the patched kernel, and returns the coverage and the test results. {@link Blame} adds to each
     * new failure the changed code that probably causes it.
     */
    SeriesResults runAndExplainFailures(Consumer<KernelRun> command) {
        // The run is null if the kernel fails at boot, or while its features are detected. Blame explains that too.
        KernelRun run = session.run(patchedVmConfig, patched, base, command);
        if (run == null) {
            session.summary().markEndedAtBoot();
        }
        OverallProgress.beginStage(session.context(), BLAME_PROGRESS);
        // Copy the coverage first. Blame runs the failing programs again, and those runs must not count as coverage.
        BitSet ranOnPatched = (BitSet) patched.coverage().clone();
        List<TestResult> tests = new ArrayList<>(new Blame(this, ranOnPatched).explain(run));
        if (tests.stream().allMatch(test -> test.verdict() == Verdict.SKIP)) {
            // Nothing was tested, so add the verdict INCONCLUSIVE.
            tests.add(VerdictTable.judge(new OnlySkips()));
        }
        if (run == null) {
            return SeriesResults.NONE.withTests(tests).plusRanOnPatched(ranOnPatched);
        }
        return new SeriesResults(
                tests,
                ranOnPatched,
                run.ranOnBase(),
                run.samplePrograms(),
                run.callsReachingPatch(),
                run.judge().baseFailures());
    }

    /**
     * Searches for failures in the changed code, and records in {@code run} the calls that reached it.
     *
     * @param indexing the budgets for building the index; null to search without an index. The index is a table of
     *     which calls reach each function of the base
     * @param earlier the results of earlier searches. The lines that they have covered count when this search decides
     *     whether to go on beyond its budget
     * @param firstCalls calls that are known to reach the changed code, which the search makes first. Each call is
     *     given as the {@link State} that it leads to: "folio=pmd; fork" stands for a fork with a PMD-sized folio
     */
    void search(
            KernelRun run, KernelSearch.@Nullable Indexing indexing, SeriesResults earlier, List<State> firstCalls) {
        reportIfRequiredBaseIsMissing();
        Predicate<BitSet> needsMoreCoverage = executed -> needsMoreCoverage(earlier.plusRanOnPatched(executed));
        KernelSearch.TreeInputs sourceTreeInputs = new KernelSearch.TreeInputs(
                session.kernels(),
                indexing,
                this::baseFeatures,
                changePolicy(),
                needsMoreCoverage,
                firstCalls,
                coverage.changedFunctions());
        // check() runs the whole search, and returns the calls that reached the changed code.
        run.callsReachingPatch().addAll(new KernelSearch(run).check(sourceTreeInputs));
    }

    /** Runs the search of the command {@code explore}. */
    void explore(KernelRun run, ExploreRequest request) {
        KernelSearch search = new KernelSearch(run);
        reportIfRequiredBaseIsMissing();
        search.explore(request, changePolicy());
    }

    /** Whether so few changed lines have run that a search should go on beyond its budget. */
    private boolean needsMoreCoverage(SeriesResults results) {
        CoverageGate gate = session.request().coverageGate();
        return gate.wantsMoreSearch(coverage.measure(results.ranOnPatched()));
    }

    /**
     * Like {@link #runAndExplainFailures}, but with the budget and the summary of another session. The patched kernel
     * gets a fresh guest, while the base keeps the guest that it has.
     *
     * @param earlier the results of the earlier sessions
     * @param command receives the new pair, and the run on it
     */
    SeriesResults runInNewSession(
            Session newSession, SeriesResults earlier, BiConsumer<KernelPair, KernelRun> command) {
        try (Guests guests = new Guests()) {
            VmConfig newVm =
                    newSession.vm(newSession.kernels().patched()).withChangedCode(patchedVmConfig.changedCode());
            KernelPair pair = new KernelPair(newSession, coverage, newVm, guests.runner(newVm), base);
            return pair.runAndExplainFailures(run -> {
                // Pass on the failures of the base that the earlier sessions have found.
                run.judge().learnFromEarlierSearches(earlier.baseFailures());
                command.accept(pair, run);
            });
        }
    }

    /**
     * Tells the summary if {@code --no-functional-change} cannot be checked, since there is no base to compare with.
     */
    private void reportIfRequiredBaseIsMissing() {
        if (session.request().noFunctionalChange() && base == null) {
            session.summary().add(new IncompleteComparison(/* hasBase= */ false, /* comparedTransitions= */ 0));
        }
    }

    /**
     * How a search reports differences in behaviour between the two kernels. {@link ChangeBlame} has the series
     * bisected, to name the patch that causes a difference.
     */
    private ChangeResults.Policy changePolicy() {
        boolean failsOnAnyDifference = session.request().noFunctionalChange();
        return new ChangeResults.Policy(failsOnAnyDifference, new ChangeBlame(this)::registerForBisection);
    }

    /** The features of the base. Without a base, returns {@code patchedFeatures}. */
    Capabilities baseFeatures(Capabilities patchedFeatures) {
        return base == null ? patchedFeatures : base.features(patchedFeatures, session.summary());
    }

    /** What the user's tests need to know of these kernels and of the source tree that they were built from. */
    UserTests.TreeContext treeContext(KernelRun run) {
        return new UserTests.TreeContext(session.kernels(), coverage, run.ranOnBase());
    }
}
