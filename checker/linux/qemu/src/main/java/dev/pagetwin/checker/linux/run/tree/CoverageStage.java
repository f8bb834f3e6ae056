package dev.pagetwin.checker.linux.run.tree;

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
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * The stage of {@code linux check} that measures which changed lines of a patch series have run.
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
    /** The search for deleted lines runs twice: on the base, and then on the patched kernel. */
    private static final int SEARCH_COUNT = 2;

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
        // Measure with a fresh runner. The old runner's coverage depends on which results were cached, and the report
        // must not depend on the cache. Closing the old runner frees its booted VMs for the fresh runner.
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
        if (baseResults.callsReachingPatch().isEmpty() || !session.canStillPass(results)) {
            return results;
        }
        return results.plus(searchPatched(baseResults.callsReachingPatch(), results, budgets));
    }

    /** Whether the coverage is too low now, and would be high enough if these instructions of the base ran too. */
    private boolean couldChangeVerdict(BitSet deletedCode, SeriesResults earlier) {
        return !deletedCode.isEmpty()
                && !hasEnoughCoverage(earlier)
                && hasEnoughCoverage(earlier.plusRanOnBase(deletedCode));
    }

    /**
     * Searches the base for calls that run the {@code wanted} instructions. A search always compares a tested kernel
     * with a base. Here the base is passed as both, so that none of its bugs counts as new.
     */
    private SeriesResults searchBase(BaseKernel base, BitSet wanted, SeriesResults earlier, Budgets budgets) {
        Session furtherSession = pair.session()
                .forFurtherSearch("for deleted lines", budgets.forNewCode(Budgets.Purpose.DELETED_LINES, SEARCH_COUNT));
        Predicate<BitSet> needsMoreCoverage = executed -> !hasEnoughCoverage(earlier.plusRanOnBase(executed));
        KernelSearch.TreeInputs tree = new KernelSearch.TreeInputs(
                furtherSession.kernels(),
                budgets.indexingOfFurtherSearch(),
                /* baseFeatures= */ UnaryOperator.identity(),
                /* changePolicy= */ ChangeResults.Policy.LENIENT,
                needsMoreCoverage,
                /* firstTransitions= */ List.of(),
                /* changedSourceFunctions= */ Set.of());
        // The search aims at "changed code", so declare the wanted instructions as changed.
        VmConfig vm = base.vm().withChangedCode(wanted);
        List<State> callsReachingPatch = new ArrayList<>();
        try (Guests guests = new Guests()) {
            Runner runner = guests.runner(vm);
            KernelRun finishedRun = furtherSession.run(
                    vm, runner, base, run -> callsReachingPatch.addAll(new KernelSearch(run).check(tree)));
            // finishedRun is null if the base has not booted.
            BaseFailures failures = finishedRun == null
                    ? BaseFailures.NONE
                    : finishedRun.judge().baseFailures();
            return new SeriesResults(
                    /* tests= */ List.of(),
                    /* ranOnPatched= */ new BitSet(),
                    /* ranOnBase= */ runner.coverage(),
                    /* samplePrograms= */ List.of(),
                    callsReachingPatch,
                    failures);
        }
    }

    /**
     * Searches the patched kernel, starting with {@code calls}. Of that search's test results, returns only the new
     * failures, the inconclusive results, and the differences in behaviour from the base.
     */
    private SeriesResults searchPatched(List<State> calls, SeriesResults earlier, Budgets budgets) {
        Session furtherSession = pair.session()
                .forFurtherSearch(
                        "for deleted lines", budgets.forSearchFromKnownCalls(Budgets.Purpose.DELETED_LINES, SEARCH_COUNT));
        KernelSearch.Indexing indexing = budgets.indexingOfFurtherSearch();
        SeriesResults results = pair.runInNewSession(
                furtherSession, earlier, (rebooted, run) -> rebooted.search(run, indexing, earlier, calls));
        List<TestResult> behaviourChanges = furtherSession.summary().changes();
        pair.session().summary().addFurtherSearch(furtherSession.summary(), "for deleted lines", behaviourChanges);
        return results.withTests(results.problems()).plusTests(behaviourChanges);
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
            runner.vm().bootTrace().addCoverageSincePauseTo(executed);
        }

        @Override
        public void run(Program program, BitSet executed) {
            runner.run(/* earlier= */ List.of(), program, /* profile= */ false);
            executed.or(runner.coverage());
        }
    }
}
