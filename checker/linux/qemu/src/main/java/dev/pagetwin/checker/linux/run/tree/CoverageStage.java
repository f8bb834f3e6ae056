package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.run.ChangeResults;
import dev.pagetwin.checker.linux.run.Guests;
import dev.pagetwin.checker.linux.run.KernelRun;
import dev.pagetwin.checker.linux.run.KernelSearch;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.series.coverage.CoverageReport;
import dev.pagetwin.checker.linux.series.coverage.DeletedLines;
import dev.pagetwin.checker.linux.triage.BaseFailures;
import dev.pagetwin.checker.linux.verdict.ExtentEvidence.LineCoverage;
import dev.pagetwin.checker.linux.verdict.VerdictTable;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * Measures which changed lines have run. Deleted lines exist only in the base, so samples of the search's programs run
 * there, and {@code linux check} may search the base for the rest.
 */
record CoverageStage(KernelPair pair) {
    /** Two searches share the budget for deleted lines: {@link #searchBase} and {@link #searchPatched}. */
    private static final int SEARCHES_SHARING_BUDGET = 2;

    CoverageReport measure(SeriesResults results) {
        CoverageReport added = pair.coverage().measure(results.ranOnPatched());
        BaseKernel base = pair.base();
        return base == null
                ? DeletedLines.withoutBase(added)
                : base.deletedLines().mergeInto(added, results.ranOnBase());
    }

    SeriesResults runSamplesOnBase(SeriesResults results) {
        BaseKernel base = pair.base();
        if (base == null) {
            return results;
        }
        BitSet executed = (BitSet) results.ranOnBase().clone();
        // A fresh runner, because what the base's runner has covered depends on the cache, and the report must not.
        // Closing the old one frees its VMs.
        base.runner().close();
        try (Runner runner = new Runner(base.runner().image())) {
            base.deletedLines()
                    .runOnBase(
                            new RunningBase(runner),
                            sortByBootSettings(results.samplePrograms()),
                            executed,
                            pair.session().context());
        } catch (GuestException | Runner.Crash e) {
            pair.session().summary().note(Topic.BASE, "has stopped while it ran the deleted lines: " + e.getMessage());
        }
        return results.plusRanOnBase(executed);
    }

    /**
     * Searches only if that could turn the verdict. The calls that reach the lines on the base then run on the patched
     * kernel, because only that tests whether deleting them has broken anything.
     */
    SeriesResults searchDeletedLines(SeriesResults earlier, Budgets budgets) {
        Session session = pair.session();
        BaseKernel base = pair.base();
        if (base == null || !session.canStillPass(earlier)) {
            return earlier;
        }
        BitSet deletedCodeNotRun = base.deletedLines().instructionsNotRun(earlier.ranOnBase());
        if (!couldChangeVerdict(deletedCodeNotRun, earlier)) {
            return earlier;
        }
        session.summary().detailNote(Topic.BUDGET, "a further search of the base, for deleted lines that had not run");
        SeriesResults baseResults = searchBase(base, deletedCodeNotRun, earlier, budgets);
        SeriesResults results = earlier.plus(baseResults);
        // searchBase() has treated the deleted lines as its "patch".
        List<State> callsReachingDeletedLines = baseResults.callsReachingPatch();
        if (callsReachingDeletedLines.isEmpty() || !session.canStillPass(results)) {
            return results;
        }
        return results.plus(searchPatched(callsReachingDeletedLines, results, budgets));
    }

    private boolean couldChangeVerdict(BitSet deletedCode, SeriesResults earlier) {
        return !deletedCode.isEmpty()
                && !hasEnoughCoverage(earlier)
                && hasEnoughCoverage(earlier.plusRanOnBase(deletedCode));
    }

    /**
     * {@link KernelSearch} can only aim at changed code, so this pretends that a patch changes the {@code wanted}
     * instructions. The base is compared with itself, so none of its bugs counts as new.
     */
    private SeriesResults searchBase(BaseKernel base, BitSet wanted, SeriesResults earlier, Budgets budgets) {
        Budget budget = budgets.forSearchOfUnreachedCode(Budgets.Purpose.DELETED_LINES, SEARCHES_SHARING_BUDGET);
        Session furtherSession = pair.session().forFurtherSearch("for deleted lines", budget);
        Predicate<BitSet> needsMoreCoverage = executed -> !hasEnoughCoverage(earlier.plusRanOnBase(executed));
        KernelSearch.TreeInputs tree = new KernelSearch.TreeInputs(
                furtherSession.kernels(),
                budgets.indexingOfFurtherSearch(),
                /* baseFeatures= */ UnaryOperator.identity(),
                /* changePolicy= */ ChangeResults.Policy.LENIENT,
                needsMoreCoverage,
                /* firstTransitions= */ List.of(),
                /* changedSourceFunctions= */ Set.of());
        VmConfig baseAsPatched = base.vm().withChangedCode(wanted);
        List<State> callsReachingWanted = new ArrayList<>();
        Consumer<KernelRun> search = run -> callsReachingWanted.addAll(new KernelSearch(run).check(tree));
        try (Guests guests = new Guests()) {
            Runner runner = guests.runner(baseAsPatched);
            KernelRun finishedRun = furtherSession.run(baseAsPatched, runner, base, search);
            // finishedRun is null if the base has not booted.
            BaseFailures failures = finishedRun == null
                    ? BaseFailures.NONE
                    : finishedRun.judge().baseFailures();
            return new SeriesResults(
                    /* tests= */ List.of(),
                    /* ranOnPatched= */ new BitSet(),
                    /* ranOnBase= */ runner.coverage(),
                    /* samplePrograms= */ List.of(),
                    /* callsReachingPatch= */ callsReachingWanted,
                    failures);
        }
    }

    /** Returns only new failures, inconclusive results and behaviour changes. */
    private SeriesResults searchPatched(List<State> calls, SeriesResults earlier, Budgets budgets) {
        Budget budget = budgets.forSearchFromKnownCalls(Budgets.Purpose.DELETED_LINES, SEARCHES_SHARING_BUDGET);
        Session furtherSession = pair.session().forFurtherSearch("for deleted lines", budget);
        KernelSearch.Indexing indexing = budgets.indexingOfFurtherSearch();
        BiConsumer<KernelPair, KernelRun> search = (newPair, run) -> newPair.search(run, indexing, earlier, calls);
        SeriesResults results = pair.runInNewSession(furtherSession, earlier, search);

        List<TestResult> behaviourChanges = furtherSession.summary().changes();
        pair.session().summary().addFurtherSearch(furtherSession.summary(), "for deleted lines", behaviourChanges);
        List<TestResult> testsToKeep = new ArrayList<>(results.newFailuresAndInconclusiveTests());
        testsToKeep.addAll(behaviourChanges);
        return results.withTests(testsToKeep);
    }

    private boolean hasEnoughCoverage(SeriesResults results) {
        return VerdictTable.passes(new LineCoverage(pair.session().request().coverageGate(), measure(results)));
    }

    /** Each change of the boot settings may cost a boot. */
    private static List<Program> sortByBootSettings(List<Program> programs) {
        return programs.stream()
                .distinct()
                .sorted(Comparator.comparing(
                        program -> Runner.bootSetup(program.setup()).toString()))
                .toList();
    }

    private record RunningBase(Runner runner) implements DeletedLines.Base {
        @Override
        public void boot(BitSet executed) {
            // Code that the kernel runs while it boots counts as covered too.
            runner.vm().bootTrace().addCoverageSincePauseTo(executed);
        }

        @Override
        public void run(Program program, BitSet executed) {
            runner.run(/* earlier= */ List.of(), program, /* profile= */ false);
            executed.or(runner.coverage());
        }
    }
}
