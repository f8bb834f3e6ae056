package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.run.ChangeResults;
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
 * A kernel with a patch series and its base (the kernel without the series), booted together. {@link LinuxRun} uses a
 * pair to run a command, such as a search for failures, on the patched kernel. The base tells new failures from old
 * failures.
 *
 * @param session the budget, settings and results of this round of testing
 * @param coverage maps the changed lines to instructions of the patched kernel
 * @param vm the guest of the patched kernel, which reports the changed code that it runs
 * @param patched runs programs in that guest
 * @param base null if it does not build or boot
 */
record KernelPair(
        Session session,
        PatchCoverage coverage,
        VmConfig vm,
        Runner patched,
        @Nullable BaseKernel base) {
    /** The share of the remaining progress bar that explaining the failures takes. */
    private static final double BLAME_PROGRESS = 0.9;

    /** Boots the base. The patched kernel boots when it is first used. */
    static KernelPair boot(Session session, PatchCoverage coverage, Guests guests) {
        VmConfig vm = patchedVm(session, coverage);
        return new KernelPair(session, coverage, vm, guests.runner(vm), BaseKernel.boot(session, coverage, guests));
    }

    /**
     * Like {@link #boot}, but also boots spare guests in the background, for the first two threads of a search. Only
     * one thread is busy until the search starts, so a second thread is free to do that.
     */
    static KernelPair bootForSearch(Session session, PatchCoverage coverage, Guests guests) {
        boolean searchesOnCluster = session.settings().cluster() != null;
        if (searchesOnCluster || session.settings().threads(session.context()) == 1) {
            return boot(session, coverage, guests);
        }
        VmConfig vm = patchedVm(session, coverage);
        Runner patched = guests.runner(vm);
        // With --fail-fast, the search may end before its second thread starts. So boot only for the first thread.
        boolean mayEndEarly = session.request().failFast();
        int patchedGuests = mayEndEarly ? 1 : 2;
        guests.bootAhead(patched, patchedGuests);
        BaseKernel base = BaseKernel.boot(session, coverage, guests);
        if (base != null && !mayEndEarly) {
            // The first thread uses the base's guest that has just booted. This guest is for the second thread.
            guests.bootAhead(base.runner(), /* count= */ 1);
        }
        return new KernelPair(session, coverage, vm, patched, base);
    }

    /** The guest of the patched kernel, set up to record which changed instructions and branches run. */
    private static VmConfig patchedVm(Session session, PatchCoverage coverage) {
        BitSet changedCode = (BitSet) coverage.instructionsToAimAt().clone();
        changedCode.or(coverage.changedBranches(session.kernels().sourceLookup()));
        return session.vm(session.kernels().patched()).withChangedCode(changedCode);
    }

    KernelPair withBudget(Budget budget) {
        return new KernelPair(session.withBudget(budget), coverage, vm, patched, base);
    }

    /**
     * Runs a command on the patched kernel, and returns the coverage and the test results. {@link Blame} adds to each
     * new failure the changed code that probably causes it.
     */
    SeriesResults runAndExplainFailures(Consumer<KernelRun> command) {
        KernelRun run = session.run(vm, patched, base, command);
        if (run == null) {
            // The kernel has failed at boot, or while its features were detected.
            session.summary().markEndedAtBoot();
        }
        OverallProgress.beginStage(session.context(), BLAME_PROGRESS);
        // Copy the coverage first. Blame runs the failing programs again, and those runs must not count as coverage.
        BitSet executed = (BitSet) patched.coverage().clone();
        List<TestResult> tests = new ArrayList<>(new Blame(this, executed).explain(run));
        if (tests.stream().allMatch(test -> test.verdict() == Verdict.SKIP)) {
            tests.add(VerdictTable.judge(new OnlySkips()));
        }
        if (run == null) {
            return SeriesResults.NONE.withTests(tests).plusRanOnPatched(executed);
        }
        return new SeriesResults(
                tests,
                executed,
                run.ranOnBase(),
                run.samplePrograms(),
                run.callsReachingPatch(),
                run.judge().baseFailures());
    }

    /**
     * Searches for failures in the changed code, and records in {@code run} the calls that reached it.
     *
     * @param index how to get the index, a record of which calls reach each function of the base; null to do without it
     * @param earlier the results of earlier searches. The lines that they have covered count when this search decides
     *     whether to go on beyond its budget
     * @param firstCalls calls that are known to reach the changed code, which the search makes first. Each is given as
     *     the state of memory after the call
     */
    void search(KernelRun run, KernelSearch.@Nullable Indexing index, SeriesResults earlier, List<State> firstCalls) {
        Predicate<BitSet> needsMoreCoverage = executed -> needsMoreCoverage(earlier.plusRanOnPatched(executed));
        KernelSearch.TreeInputs tree = new KernelSearch.TreeInputs(
                session.kernels(),
                index,
                this::baseFeatures,
                changePolicy(),
                needsMoreCoverage,
                firstCalls,
                coverage.changedFunctions());
        run.callsReachingPatch().addAll(new KernelSearch(run).check(tree));
    }

    /** Whether so few changed lines have run that a search should go on beyond its budget. */
    private boolean needsMoreCoverage(SeriesResults results) {
        CoverageGate gate = session.request().coverageGate();
        return gate.wantsMoreSearch(coverage.measure(results.ranOnPatched()));
    }

    /**
     * Like {@link #runAndExplainFailures}, but in a further session, for which the patched kernel boots again. The base
     * stays.
     *
     * @param earlier the results of the earlier sessions
     * @param command receives the new pair, and the run on it
     */
    SeriesResults rebootAndRun(Session further, SeriesResults earlier, BiConsumer<KernelPair, KernelRun> command) {
        try (Guests guests = new Guests()) {
            VmConfig furtherVm = further.vm(further.kernels().patched()).withChangedCode(vm.changedCode());
            KernelPair pair = new KernelPair(further, coverage, furtherVm, guests.runner(furtherVm), base);
            return pair.runAndExplainFailures(run -> {
                // Pass on the failures of the base that the earlier sessions have found.
                run.judge().learnFromEarlierSearches(earlier.baseFailures());
                command.accept(pair, run);
            });
        }
    }

    /**
     * Returns how a search reports differences in behaviour between the two kernels. With
     * {@code --no-functional-change}, any difference is a failure. That option needs a base, so this method also tells
     * the summary if the base is missing.
     */
    ChangeResults.Policy changePolicy() {
        boolean strict = session.request().noFunctionalChange();
        if (strict && base == null) {
            session.summary().add(new IncompleteComparison(/* hasBase= */ false, /* comparedTransitions= */ 0));
        }
        return new ChangeResults.Policy(strict, new ChangeBlame(this)::registerForBisection);
    }

    /** The features of the base. Without a base, returns {@code patchedFeatures}. */
    Capabilities baseFeatures(Capabilities patchedFeatures) {
        return base == null ? patchedFeatures : base.features(patchedFeatures, session.summary());
    }

    /** What the user's tests need to know of these kernels. */
    UserTests.TreeContext treeContext(KernelRun run) {
        return new UserTests.TreeContext(session.kernels(), coverage, run.ranOnBase());
    }
}
