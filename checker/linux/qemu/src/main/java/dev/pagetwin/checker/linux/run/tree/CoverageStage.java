package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.linux.run.ChangeResults;
import dev.pagetwin.checker.linux.run.Guests;
import dev.pagetwin.checker.linux.run.KernelRun;
import dev.pagetwin.checker.linux.run.KernelSearch;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.report.Topic;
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

/** Measures which changed lines have run. Only the base can run a deleted line, so that takes further runs. */
record CoverageStage(KernelPair pair) {
    /** The coverage of added and deleted lines. */
    CoverageReport measure(SeriesResults results) {
        CoverageReport added = pair.coverage().measure(results.ran());
        BaseKernel base = pair.base();
        return base == null
                ? DeletedLines.withoutBase(added)
                : base.deletedLines().addTo(added, results.ranOnBase());
    }

    /** Runs the samples of the searches on the base, until each deleted line has run. */
    SeriesResults runSamplesOnBase(SeriesResults results) {
        BaseKernel base = pair.base();
        if (base == null) {
            return results;
        }
        BitSet executed = (BitSet) results.ranOnBase().clone();
        // The coverage of the base's own runner depends on whether the index was cached. A new one takes over its
        // guests.
        base.runner().close();
        try (Runner runner = new Runner(base.runner().image())) {
            base.deletedLines()
                    .run(
                            new RunningBase(runner),
                            byBootSettings(results.samples()),
                            executed,
                            pair.session().context());
        } catch (GuestException | Runner.Crash e) {
            pair.session().summary().line(Topic.BASE, "has stopped while it ran the deleted lines: " + e.getMessage());
        }
        return results.plusRanOnBase(executed);
    }

    /**
     * If the verdict hangs on deleted lines that have not run, searches the base for them. Such a line is tested only
     * when the patched kernel has made the same calls, so a second search does that.
     */
    SeriesResults searchDeletedLines(SeriesResults earlier, Budgets budgets) {
        Session session = pair.session();
        BaseKernel base = pair.base();
        if (base == null || !session.isUndecided(earlier)) {
            return earlier;
        }
        BitSet missed = base.deletedLines().missed(earlier.ranOnBase());
        if (missed.isEmpty() || passes(earlier) || !passes(earlier.plusRanOnBase(missed))) {
            return earlier;
        }
        session.summary().detail(Topic.BUDGET, "a further search of the base, for deleted lines that had not run");
        SeriesResults ofBase = searchBase(base, missed, earlier, budgets);
        SeriesResults results = earlier.plus(ofBase);
        if (ofBase.hits().isEmpty() || !session.isUndecided(results)) {
            return results;
        }
        Session further = session.further("for deleted lines", budgets.forKnownCode(Budgets.Purpose.DELETED_LINES, 2));
        SeriesResults found = pair.searchAgain(further, budgets.index(), results, ofBase.hits());
        List<TestResult> changes = further.summary().changes();
        session.summary().addFurther(further.summary(), "for deleted lines", changes);
        return results.plus(found.withTests(found.problems())).plusTests(changes);
    }

    /** The base is compared with itself, so that none of its bugs is new. */
    private SeriesResults searchBase(BaseKernel base, BitSet wanted, SeriesResults earlier, Budgets budgets) {
        Session further =
                pair.session().further("for deleted lines", budgets.forNewCode(Budgets.Purpose.DELETED_LINES, 2));
        Predicate<BitSet> incomplete = executed -> !passes(earlier.plusRanOnBase(executed));
        KernelSearch.Tree tree = new KernelSearch.Tree(
                further.kernels(),
                budgets.index(),
                UnaryOperator.identity(),
                ChangeResults.Policy.LENIENT,
                incomplete,
                List.of(),
                Set.of());
        VmConfig vm = base.vm().withChangedCode(wanted);
        List<State> hits = new ArrayList<>();
        try (Guests guests = new Guests()) {
            Runner runner = guests.runner(vm);
            KernelRun ended = further.run(vm, runner, base, run -> hits.addAll(new KernelSearch(run).check(tree)));
            BaseFailures failures =
                    ended == null ? BaseFailures.NONE : ended.judge().baseFailures();
            return new SeriesResults(List.of(), new BitSet(), runner.coverage(), List.of(), hits, failures);
        }
    }

    private boolean passes(SeriesResults results) {
        return VerdictTable.passes(new LineCoverage(pair.session().request().gate(), measure(results)));
    }

    /** Each change of the boot settings may cost a boot. */
    private static List<Program> byBootSettings(List<Program> programs) {
        return programs.stream()
                .distinct()
                .sorted(Comparator.comparing(
                        program -> Runner.bootSettings(program.setup()).toString()))
                .toList();
    }

    private record RunningBase(Runner runner) implements DeletedLines.Base {
        @Override
        public void boot(BitSet executed) {
            runner.vm().bootTrace().addCoverageTo(executed);
        }

        @Override
        public void run(Program program, BitSet executed) {
            runner.run(List.of(), program, /* profile= */ false);
            executed.or(runner.coverage());
        }
    }
}
