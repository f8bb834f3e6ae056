package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.report.KernelReport;
import dev.pagetwin.checker.linux.report.KernelSummary;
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
import java.nio.file.Path;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * Runs the commands on the kernels of a source tree: on a {@link KernelPair} with a series, and otherwise on one
 * kernel.
 */
final class LinuxRun {

    /** With no message of its own, a PASS says how much was tested. */
    private static final String NO_PASS_MESSAGE = "";

    private final Session session;
    private final BuiltSeries kernels;
    private final KernelSummary summary;
    private final Guests guests;

    private final List<TestResult> modelFailures;

    LinuxRun(Session session, Guests guests, List<TestResult> modelFailures) {
        this.modelFailures = modelFailures;
        this.session = session;
        this.kernels = session.kernels();
        this.summary = session.summary();
        this.guests = guests;
    }

    KernelReport check(UserTests tests) {
        if (!hasSeries()) {
            return runWithoutSeries(
                    run -> tests.runThenSearch(run, treeContextWithoutSeries(run), () -> searchWithoutSeries(run)),
                    NO_PASS_MESSAGE);
        }
        PatchCoverage coverage = readCoverage();
        SeriesCheck check = new SeriesCheck(session, coverage, modelFailures);
        // A search is pointless if, for example, the series changes only comments.
        if (!check.isWorthSearching()) {
            return tests.isEmpty() ? check.reportWithoutBoot() : run(tests);
        }
        return check.run(tests, guests);
    }

    KernelReport run(UserTests tests) {
        if (!hasSeries()) {
            return runWithoutSeries(
                    run -> tests.run(run, treeContextWithoutSeries(run), /* progressShare= */ 1), UserTests.PASSED);
        }
        KernelPair pair = KernelPair.boot(session, readCoverage(), guests);
        return runWithSeries(pair, run -> {
            forgetCoverageSinceBoot(run);
            tests.run(run, pair.treeContext(run), /* progressShare= */ 1);
            // What the tests ran on the base counts towards the coverage of the deleted lines.
            run.countBaseCoverage();
        });
    }

    /** The feature probes are not the user's tests, so their coverage is dropped. */
    private static void forgetCoverageSinceBoot(KernelRun run) {
        BitSet ranInBoot = run.runner().vm().bootTrace().coverage();
        BitSet ranSoFar = run.runner().coverage();
        ranSoFar.and(ranInBoot);
    }

    KernelReport explore(ExploreRequest request) {
        if (!hasSeries()) {
            return runWithoutSeries(
                    run -> new KernelSearch(run).explore(request, ChangeResults.Policy.LENIENT), NO_PASS_MESSAGE);
        }
        KernelPair pair = KernelPair.bootForSearch(session, readCoverage(), guests);
        return runWithSeries(pair, run -> pair.explore(run, request));
    }

    KernelReport replay(List<KernelInput> inputs, DebugRequest debug) {
        Consumer<KernelRun> command = run -> {
            new KernelReplay(run)
                    .replay(inputs, session.request().noFunctionalChange(), new Debugger(run, debug, kernels));
            run.countBaseCoverage();
        };
        return hasSeries()
                ? runWithSeries(KernelPair.boot(session, readCoverage(), guests), command)
                : runWithoutSeries(command, NO_PASS_MESSAGE);
    }

    KernelReport shrink(KernelInput.Calls input, Path file) {
        VmConfig vm = session.vm(kernels.patched());
        BaseKernel base = hasSeries() ? BaseKernel.boot(session, readCoverage(), guests) : null;
        session.run(vm, guests.runner(vm), base, run -> new KernelShrink(run).shrink(input, file));
        return summary.report(summary.tests(), session.context(), KernelShrink.SHRUNK);
    }

    private boolean hasSeries() {
        return !kernels.series().patches().isEmpty();
    }

    private PatchCoverage readCoverage() {
        session.context().progress().at("reading line numbers", /* steps= */ 0, /* max= */ 0);
        return kernels.coverage();
    }

    /** Unlike {@link #check}, this starts no further searches, for deleted lines or with lockdep. */
    private KernelReport runWithSeries(KernelPair pair, Consumer<KernelRun> command) {
        CoverageStage coverageStage = new CoverageStage(pair);

        SeriesResults results = pair.runAndExplainFailures(command);
        // Only the base has the deleted lines, so run a sample of the command's programs there.
        results = coverageStage.runSamplesOnBase(results);
        results = results.plusTests(modelFailures);
        new LockdepStage(session).reportSkipped(results, "this command needs --lockdep for that");
        return new SeriesReporter(session)
                .report(results.tests(), coverageStage.measure(results), SeriesReporter.PASSED);
    }

    private KernelReport runWithoutSeries(Consumer<KernelRun> command, String passMessage) {
        new SeriesReporter(session).writeLcov(CoverageReport.EMPTY);
        VmConfig vm = session.vm(kernels.patched());
        session.run(vm, guests.runner(vm), /* base= */ null, command);
        List<TestResult> withLineNumbers =
                summary.tests().stream().map(kernels::withSourceLines).toList();
        return summary.report(withLineNumbers, session.context(), passMessage);
    }

    /** There is no changed code to aim at, so all inputs for that are empty. */
    private void searchWithoutSeries(KernelRun run) {
        new KernelSearch(run)
                .check(new KernelSearch.TreeInputs(
                        kernels,
                        /* indexing= */ null,
                        /* baseFeatures= */ UnaryOperator.identity(),
                        ChangeResults.Policy.LENIENT,
                        /* needsMoreCoverage= */ _ -> false,
                        /* firstTransitions= */ List.of(),
                        /* changedSourceFunctions= */ Set.of()));
    }

    private UserTests.TreeContext treeContextWithoutSeries(KernelRun run) {
        return new UserTests.TreeContext(kernels, /* coverage= */ null, run.ranOnBase());
    }
}
