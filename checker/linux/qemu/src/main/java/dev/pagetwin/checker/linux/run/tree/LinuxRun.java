package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.report.KernelReport;
import dev.pagetwin.checker.linux.report.KernelSummary;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.run.ChangeResults;
import dev.pagetwin.checker.linux.run.DebugRequest;
import dev.pagetwin.checker.linux.run.Debugger;
import dev.pagetwin.checker.linux.run.ExploreRequest;
import dev.pagetwin.checker.linux.run.Guests;
import dev.pagetwin.checker.linux.run.KernelReplay;
import dev.pagetwin.checker.linux.run.KernelRun;
import dev.pagetwin.checker.linux.run.KernelSearch;
import dev.pagetwin.checker.linux.run.KernelShrink;
import dev.pagetwin.checker.linux.run.UserTests;
import dev.pagetwin.checker.linux.search.replay.KernelInput;
import dev.pagetwin.checker.linux.series.coverage.CoverageReport;
import dev.pagetwin.checker.linux.series.coverage.PatchCoverage;
import dev.pagetwin.checker.linux.series.patch.OrderingChange;
import dev.pagetwin.checker.linux.verdict.ExtentEvidence.LineCoverage;
import dev.pagetwin.checker.linux.verdict.SeriesEvidence.ChangedOrdering;
import dev.pagetwin.checker.linux.verdict.VerdictTable;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * The commands on a source tree with a patch series. The patched kernel is tested against its base, the kernel without
 * the series. Each command is a pipeline, whose stages pass along {@link SeriesResults}. {@link #check} has all stages:
 *
 * <ol>
 *   <li>{@link ModelStage} tests the changed C files against the Java model of Linux's memory management.
 *   <li>{@link BuiltSeries} builds both kernels.
 *   <li>{@link KernelPair} boots them, and {@link KernelSearch} searches for failures. After each search, {@link Blame}
 *       explains them while the guests are still booted.
 *   <li>{@link CoverageStage} measures which changed lines have run.
 *   <li>{@link LockdepStage} searches again with lockdep, if the series changes locking.
 *   <li>{@link KernelSummary} makes the report.
 *   <li>{@link Attribution} bisects the series for each failure, after the verdict is printed.
 * </ol>
 *
 * <p>The first two stages have already run, in {@link OpenSeries}, when this class is created. A tree without patches
 * has no base, and gets only the build, the search and the report.
 *
 * <p>A {@link KernelRun} is the use of one booted kernel by one command. A <em>guest</em> is a virtual machine. The
 * <em>coverage</em> says which changed lines have run; a line that the series deletes must run on the base.
 */
final class LinuxRun {
    /** The message of a PASS verdict for a series. */
    private static final String PASSED = "no new failure";

    /** An empty message for a PASS verdict. The report then says how much was tested. */
    private static final String DEFAULT_PASS_MESSAGE = "";

    private final Session session;
    private final BuiltSeries kernels;
    private final KernelSummary summary;
    private final Guests guests;

    /** The failures that the {@link ModelStage} has found. */
    private final List<TestResult> modelFailures;

    LinuxRun(Session session, Guests guests, List<TestResult> modelFailures) {
        this.modelFailures = modelFailures;
        this.session = session;
        this.kernels = session.kernels();
        this.summary = session.summary();
        this.guests = guests;
    }

    /** Runs the user's tests, and searches for failures in the changed code. */
    KernelReport check(UserTests tests) {
        if (!hasSeries()) {
            return runWithoutSeries(
                    run -> tests.runThenSearch(run, forUserTests(run), () -> searchWithoutSeries(run)),
                    DEFAULT_PASS_MESSAGE);
        }
        PatchCoverage coverage = readCoverage();
        if (!isWorthSearching(coverage)) {
            return tests.isEmpty() ? reportWithoutBoot(coverage) : run(tests);
        }
        // Tell the user if changed lines depend on a page table layout that this kernel does not use.
        coverage.pageTableLayoutAdvice().forEach(note -> summary.line(Topic.LAYOUT, note));

        KernelPair pair = KernelPair.bootForSearch(session, coverage, guests);
        CoverageStage coverageStage = new CoverageStage(pair);
        LockdepStage lockdep = new LockdepStage(session);
        Budgets budgets = planBudgets(pair, lockdep);

        SeriesResults results = firstSearch(pair.withBudget(budgets.first()), tests, budgets);
        // Cover the deleted lines: run some of the search's programs on the base, and then search for the rest.
        results = coverageStage.runSamplesOnBase(results);
        results = coverageStage.searchDeletedLines(results, budgets);
        results = results.plusTests(modelFailures);
        CoverageReport coverageSoFar = coverage.measure(results.ran());
        results = lockdep.run(results, coverageSoFar, tests, budgets);
        return report(results.tests(), coverageStage.measure(results), PASSED);
    }

    /** Runs the user's tests, and nothing else. The tests thus get the whole progress bar: their {@code share} is 1. */
    KernelReport run(UserTests tests) {
        if (!hasSeries()) {
            return runWithoutSeries(run -> tests.run(run, forUserTests(run), /* share= */ 1), UserTests.PASSED);
        }
        KernelPair pair = KernelPair.boot(session, readCoverage(), guests);
        return testOnce(pair, run -> {
            // Forget the lines that ran while small test programs detected the kernel's features. Only the boot and the
            // user's tests count as coverage.
            BitSet coverageOfBoot = run.runner().vm().bootTrace().coverage();
            run.runner().coverage().and(coverageOfBoot);
            tests.run(run, pair.forUserTests(run), /* share= */ 1);
            // What the tests ran on the base counts towards the coverage of the deleted lines.
            run.countBaseCoverage();
        });
    }

    /** Runs the one search that the request describes. */
    KernelReport explore(ExploreRequest request) {
        if (!hasSeries()) {
            return runWithoutSeries(
                    run -> new KernelSearch(run).explore(request, ChangeResults.Policy.LENIENT), DEFAULT_PASS_MESSAGE);
        }
        KernelPair pair = KernelPair.bootForSearch(session, readCoverage(), guests);
        return testOnce(pair, run -> new KernelSearch(run).explore(request, pair.policy()));
    }

    /** Runs saved counterexamples or programs again. */
    KernelReport replay(List<KernelInput> inputs, DebugRequest debug) {
        Consumer<KernelRun> command = run -> {
            new KernelReplay(run)
                    .replay(inputs, session.request().noFunctionalChange(), new Debugger(run, debug, kernels));
            run.countBaseCoverage();
        };
        return hasSeries()
                ? testOnce(KernelPair.boot(session, readCoverage(), guests), command)
                : runWithoutSeries(command, DEFAULT_PASS_MESSAGE);
    }

    /** Reduces a failing program to fewer calls. */
    KernelReport shrink(KernelInput.Calls input, Path file) {
        VmConfig vm = session.vm(kernels.patched());
        BaseKernel base = hasSeries() ? BaseKernel.boot(session, readCoverage(), guests) : null;
        session.run(vm, guests.runner(vm), base, run -> new KernelShrink(run).shrink(input, file));
        return summary.report(summary.tests(), session.context(), KernelShrink.SHRUNK);
    }

    private boolean hasSeries() {
        return !kernels.series().patches().isEmpty();
    }

    /** Finds the instructions of each changed line, from the patched kernel's debug information. */
    private PatchCoverage readCoverage() {
        session.context().progress().at("reading line numbers", /* steps= */ 0, /* max= */ 0);
        return kernels.coverage();
    }

    /**
     * Whether a search could change the verdict. It cannot if only comments have changed, or usually if none of the
     * changed code is built.
     */
    private boolean isWorthSearching(PatchCoverage coverage) {
        BitSet nothingExecuted = new BitSet();
        CoverageReport lines = coverage.measureLinesOnly(nothingExecuted);
        // A line that the compiler has optimised away was still compiled, and may have changed the behaviour.
        boolean unbuilt = lines.hasNoRunnableLine()
                && !lines.hasLineOptimisedAway()
                && coverage.changedInstructions().isEmpty();
        if (!coverage.changesCode()) {
            return false;
        }
        // If no changed code is built, the verdict is INCONCLUSIVE whatever a search finds. The exception is a coverage
        // gate (--fail-under) that passes although nothing has run.
        return !unbuilt
                || VerdictTable.passes(new LineCoverage(session.request().gate(), lines));
    }

    /** The report on a series that is not worth a search. */
    private KernelReport reportWithoutBoot(PatchCoverage coverage) {
        summary.line(Topic.KERNEL, "Linux " + kernels.patched().release() + ", not booted");
        return report(
                modelFailures,
                coverage.measureLinesOnly(new BitSet()),
                "no code changed; the series builds, and no search was needed");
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
     * Runs the user's tests and the main search. If the kernel was built with lockdep, it also checks the lock order.
     */
    private SeriesResults firstSearch(KernelPair pair, UserTests tests, Budgets budgets) {
        return pair.test(run -> {
            // compareFeatures() has a result for each feature in which the two kernels differ.
            if (session.request().failFast()
                    && pair.compareFeatures(run.features()).stream().anyMatch(session.context()::fails)) {
                summary.line(Topic.SKIPPED, "the search, because of --fail-fast");
                return;
            }
            // This is the first search, so it has no earlier results and no seeds (calls known to reach the patch).
            tests.runThenSearch(
                    run,
                    pair.forUserTests(run),
                    () -> pair.search(run, budgets.firstIndex(), SeriesResults.NONE, /* seeds= */ List.of()));
            // provesLocking() tells whether the kernel has lockdep. The hits are the calls that reached the changed
            // code.
            if (kernels.provesLocking() && run.regressions().isEmpty()) {
                new LockOrder(run).check(run.hits());
            }
        });
    }

    /** Runs a command once on the booted kernels, and reports. Unlike {@link #check}, it adds no further searches. */
    private KernelReport testOnce(KernelPair pair, Consumer<KernelRun> command) {
        CoverageStage coverageStage = new CoverageStage(pair);

        SeriesResults results = pair.test(command);
        // Cover the deleted lines, by running sample programs on the base.
        results = coverageStage.runSamplesOnBase(results);
        results = results.plusTests(modelFailures);
        new LockdepStage(session).skip(results, "this command needs --lockdep for that");
        return report(results.tests(), coverageStage.measure(results), PASSED);
    }

    /** Makes the report on a series, with the verdict on its coverage, and then bisects for its failures. */
    private KernelReport report(List<TestResult> tested, CoverageReport coverage, String passMessage) {
        List<TestResult> results = new ArrayList<>(tested);
        // Changes to memory barriers and similar primitives get a result of their own.
        ChangedOrdering ordering =
                new ChangedOrdering(OrderingChange.findIn(session.series().changes()));
        if (!ordering.changes().isEmpty()) {
            results.add(VerdictTable.judge(ordering));
            summary.reportChangedOrdering(ordering);
        }
        writeLcov(coverage);
        RunContext context = session.context();
        // The gate is the coverage that the user requires for a PASS.
        List<TestResult> withCoverage =
                summary.addCoverage(results, coverage, session.request().gate(), context.stop());
        KernelReport decided = summary.report(withCoverage, context, passMessage);
        // Prints the verdict, and then finds the patch that causes each failure.
        return session.attribution().answer(decided);
    }

    /** Runs a command on a tree that has no patches, and reports. {@code passMessage} is the message of a PASS. */
    private KernelReport runWithoutSeries(Consumer<KernelRun> command, String passMessage) {
        writeLcov(CoverageReport.EMPTY);
        VmConfig vm = session.vm(kernels.patched());
        session.run(vm, guests.runner(vm), /* base= */ null, command);
        List<TestResult> withLineNumbers =
                summary.tests().stream().map(kernels::withLines).toList();
        return summary.report(withLineNumbers, session.context(), passMessage);
    }

    /** Searches a tree that has no patches. There is no changed code to aim at, so all inputs for that are empty. */
    private void searchWithoutSeries(KernelRun run) {
        new KernelSearch(run)
                .check(new KernelSearch.Tree(
                        kernels,
                        /* indexing= */ null,
                        /* features= */ UnaryOperator.identity(),
                        ChangeResults.Policy.LENIENT,
                        /* incomplete= */ executed -> false,
                        /* firstTransitions= */ List.of(),
                        /* sourceFunctions= */ Set.of()));
    }

    /** Tells the user's tests about the kernel that they run on, for a tree without patches. */
    private UserTests.Built forUserTests(KernelRun run) {
        return new UserTests.Built(kernels, /* coverage= */ null, run.ranOnBase());
    }

    /** Writes the coverage in lcov's format, if the user has named a file for it. */
    private void writeLcov(CoverageReport coverage) {
        Path file = session.request().lcov();
        if (file != null) {
            session.context().tryWrite(() -> Output.write(file, coverage.lcov()));
        }
    }
}
