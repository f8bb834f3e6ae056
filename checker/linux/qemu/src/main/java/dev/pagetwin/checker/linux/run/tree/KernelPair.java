package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.ProgramSlice;
import dev.pagetwin.checker.linux.report.ChangeText;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.run.ChangeResults;
import dev.pagetwin.checker.linux.run.ExploreRequest;
import dev.pagetwin.checker.linux.run.FailureReporter;
import dev.pagetwin.checker.linux.run.Guests;
import dev.pagetwin.checker.linux.run.KernelRun;
import dev.pagetwin.checker.linux.run.KernelSearch;
import dev.pagetwin.checker.linux.run.OverallProgress;
import dev.pagetwin.checker.linux.run.UserTests;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.series.coverage.CoverageGate;
import dev.pagetwin.checker.linux.series.coverage.PatchCoverage;
import dev.pagetwin.checker.linux.series.patch.Bisection;
import dev.pagetwin.checker.linux.series.patch.Bisection.Hint;
import dev.pagetwin.checker.linux.series.patch.Culprit;
import dev.pagetwin.checker.linux.triage.compare.Change;
import dev.pagetwin.checker.linux.verdict.ComparisonEvidence.IncompleteComparison;
import dev.pagetwin.checker.linux.verdict.ExtentEvidence.OnlySkips;
import dev.pagetwin.checker.linux.verdict.VerdictTable;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The patched kernel and its base, each in a guest.
 *
 * @param base null if it does not build or boot
 */
record KernelPair(
        Session session,
        PatchCoverage coverage,
        VmConfig patchedVmConfig,
        Runner patched,
        @Nullable BaseKernel base) {
    private static final double BLAME_PROGRESS = 0.9;

    /** Boots the base. The patched kernel boots when it is first used. */
    static KernelPair boot(Session session, PatchCoverage coverage, Guests guests) {
        VmConfig vm = patchedVm(session, coverage);
        return new KernelPair(session, coverage, vm, guests.runner(vm), BaseKernel.boot(session, coverage, guests));
    }

    /** Like {@link #boot}, but boots the guests for a local search's first two threads in the background. */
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

    private static VmConfig patchedVm(Session session, PatchCoverage coverage) {
        BitSet watchedCode = (BitSet) coverage.instructionsToAimAt().clone();
        watchedCode.or(coverage.changedBranches(session.kernels().sourceLookup()));
        return session.vm(session.kernels().patched()).withChangedCode(watchedCode);
    }

    KernelPair withBudget(Budget budget) {
        return new KernelPair(session.withBudget(budget), coverage, patchedVmConfig, patched, base);
    }

    SeriesResults runAndExplainFailures(Consumer<KernelRun> command) {
        // Null if the kernel fails at boot or in a probe, which Blame explains too.
        KernelRun run = session.run(patchedVmConfig, patched, base, command);
        if (run == null) {
            session.summary().markEndedAtBoot();
        }
        OverallProgress.beginStage(session.context(), BLAME_PROGRESS);
        // Copy first, because Blame's runs of the failing programs must not count as coverage.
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
     * Records in {@code run} the calls that reached the changed code.
     *
     * @param indexing null to search without an index
     * @param earlier its coverage counts when this search decides whether to go beyond its budget
     * @param firstCalls known to reach the changed code, each as the {@link State} that it leads to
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
        run.callsReachingPatch().addAll(new KernelSearch(run).check(sourceTreeInputs));
    }

    void explore(KernelRun run, ExploreRequest request) {
        KernelSearch search = new KernelSearch(run);
        reportIfRequiredBaseIsMissing();
        search.explore(request, changePolicy());
    }

    private boolean needsMoreCoverage(SeriesResults results) {
        CoverageGate gate = session.request().coverageGate();
        return gate.wantsMoreSearch(coverage.measure(results.ranOnPatched()));
    }

    /** The patched kernel gets a fresh guest, while the base keeps the guest that it has. */
    SeriesResults runInNewSession(
            Session newSession, SeriesResults earlier, BiConsumer<KernelPair, KernelRun> command) {
        try (Guests guests = new Guests()) {
            VmConfig newVm =
                    newSession.vm(newSession.kernels().patched()).withChangedCode(patchedVmConfig.changedCode());
            KernelPair pair = new KernelPair(newSession, coverage, newVm, guests.runner(newVm), base);
            return pair.runAndExplainFailures(run -> {
                run.judge().learnFromEarlierSearches(earlier.baseFailures());
                command.accept(pair, run);
            });
        }
    }

    private void reportIfRequiredBaseIsMissing() {
        if (session.request().noFunctionalChange() && base == null) {
            session.summary().add(new IncompleteComparison(/* hasBase= */ false, /* comparedTransitions= */ 0));
        }
    }

    private ChangeResults.Policy changePolicy() {
        boolean failsOnAnyDifference = session.request().noFunctionalChange();
        return new ChangeResults.Policy(failsOnAnyDifference, new ChangeBlame(this)::registerForBisection);
    }

    /** Without a base, returns {@code patchedFeatures}. */
    Capabilities baseFeatures(Capabilities patchedFeatures) {
        return base == null ? patchedFeatures : base.features(patchedFeatures, session.summary());
    }

    UserTests.TreeContext treeContext(KernelRun run) {
        return new UserTests.TreeContext(session.kernels(), coverage, run.ranOnBase());
    }

    /**
     * Registers behaviour changes for bisection. To save builds, it hints at the patches whose lines the example runs.
     */
    private record ChangeBlame(KernelPair pair) {
        /** The supplier names the patch. Call it only after {@link Attribution} has bisected. */
        Supplier<String> registerForBisection(Change change) {
            Session session = pair.session();
            Hint hint = session.series().patches().size() == 1 ? Hint.NONE : likelyPatches(change);
            Bisection bisection = new Bisection(session.series().patches(), hint);
            session.attribution()
                    .register(
                            FailureReporter.fileNameStem(change.counterexample()),
                            ChangeText.headline(change),
                            new Attribution.CulpritQuery(
                                    session, Symptom.ofChange(change), bisection, ChangeBlame::withCulprit));
            return () -> bisection.culprit().text();
        }

        /** The last call is the likeliest cause, because the example is the shortest program that shows the change. */
        private Hint likelyPatches(Change change) {
            Program example = change.program();
            int lastCall = example.calls().size();
            // Use a separate runner, so that these runs do not count towards the coverage of the series.
            try (Runner runner = new Runner(pair.patched().image())) {
                BitSet inLastCall = new BitSet();
                Program beforeLastCall = ProgramSlice.through(example, lastCall - 1);
                boolean hasReachedLastCall = runner.pauseAfter(beforeLastCall).isPaused();
                if (hasReachedLastCall) {
                    runner.resume(example, /* unchecked= */ true)
                            .trace()
                            .coverageOfCalls(lastCall, lastCall)
                            .addToAndReportGrowth(inLastCall);
                }
                Set<Integer> patches = patchesOf(inLastCall);
                if (!patches.isEmpty()) {
                    return new Hint(patches, "in the last call");
                }
                Trace whole = runner.run(
                                /* earlier= */ List.of(),
                                change.counterexample().program(),
                                /* profile= */ false)
                        .trace();
                return new Hint(patchesOf(whole.coverage()), "in this program");
            } catch (GuestException | Runner.Crash e) {
                pair.session()
                        .summary()
                        .detailNote(Topic.SKIPPED, "the lines that ran in a behaviour change: " + e.getMessage());
                return Hint.NONE;
            }
        }

        private Set<Integer> patchesOf(BitSet executed) {
            return pair.coverage()
                    .measureLinesOnly(executed)
                    .patchesThatRan(pair.session().series());
        }

        private static TestResult withCulprit(TestResult test, Culprit culprit) {
            List<String> lines = Wrap.words("  patch: ", Output.oneLine(culprit.text()));
            return test.withDetail(test.detail() + "\n" + String.join("\n", lines));
        }
    }
}
