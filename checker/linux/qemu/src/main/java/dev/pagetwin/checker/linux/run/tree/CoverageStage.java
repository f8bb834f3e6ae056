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
 * Measures which changed lines of a patch series have run. Only {@code linux check} takes step 2 below.
 *
 * <p>The coverage of added lines is already known from the first search for failures, which ran test programs on the
 * patched kernel. A deleted line exists only in the base, the kernel without the series. Covering the deleted lines
 * takes up to two more steps:
 *
 * <ol>
 *   <li>{@link #runSamplesOnBase} runs a sample of the first search's programs on the base.
 *   <li>If too few deleted lines have run even then, {@link #searchDeletedLines} searches the base for system calls
 *       that reach the remaining lines.
 * </ol>
 */
record CoverageStage(KernelPair pair) {
    /** Two searches share the budget for deleted lines: {@link #searchBase} and {@link #searchPatched}. */
    private static final int SEARCHES_SHARING_BUDGET = 2;

    /** The coverage of added and deleted lines. */
    CoverageReport measure(SeriesResults results) {
        CoverageReport added = pair.coverage().measure(results.ranOnPatched());
        BaseKernel base = pair.base();
        return base == null
                ? DeletedLines.withoutBase(added)
                : base.deletedLines().mergeInto(added, results.ranOnBase());
    }

    /** Runs the sample programs of the searches on the base, until each deleted line has run or no program is left. */
    SeriesResults runSamplesOnBase(SeriesResults results) {
        BaseKernel base = pair.base();
        if (base == null) {
            return results;
        }
        BitSet executed = (BitSet) results.ranOnBase().clone();
        // A runner remembers all code that it has run. The base's runner has skipped the programs whose results were
        // cached, so what it remembers depends on the cache. The report must not, so measure with a fresh runner.
        // Closing the old runner frees its booted VMs for the fresh runner.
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
     * Tries to cover the deleted lines that have not run yet. Does nothing unless the coverage is too low for a PASS,
     * and covering these lines would make it high enough.
     *
     * <p>{@link #searchBase} finds calls that reach the lines on the base. {@link #searchPatched} then makes the same
     * calls on the patched kernel, because only that tests whether deleting the lines has broken anything.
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

    /** Whether the coverage is too low now, and would be high enough if these instructions of the base ran too. */
    private boolean couldChangeVerdict(BitSet deletedCode, SeriesResults earlier) {
        return !deletedCode.isEmpty()
                && !hasEnoughCoverage(earlier)
                && hasEnoughCoverage(earlier.plusRanOnBase(deletedCode));
    }

    /**
     * Searches the base for calls that run the {@code wanted} instructions.
     *
     * <p>{@link KernelSearch} can only aim at the changed code of a patched kernel. So this method pretends that the
     * base is a patched kernel, whose patch changes the wanted instructions. The search then compares the base with
     * itself, and so none of the base's bugs counts as new.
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

    /**
     * Searches the patched kernel, starting with {@code calls}. Of that search's test results, returns only the new
     * failures, the inconclusive results, and the differences in behaviour from the base.
     */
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

    /** Whether enough changed lines have run for {@code --fail-under}. */
    private boolean hasEnoughCoverage(SeriesResults results) {
        return VerdictTable.passes(new LineCoverage(pair.session().request().coverageGate(), measure(results)));
    }

    /** Groups the programs by the boot settings that they need, since each change of these settings may cost a boot. */
    private static List<Program> sortByBootSettings(List<Program> programs) {
        return programs.stream()
                .distinct()
                .sorted(Comparator.comparing(
                        program -> Runner.bootSetup(program.setup()).toString()))
                .toList();
    }

    /** Lets {@link DeletedLines} run programs on the base. */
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
