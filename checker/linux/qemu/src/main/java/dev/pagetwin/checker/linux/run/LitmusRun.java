package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.search.Engine;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.Kernels;
import dev.pagetwin.checker.linux.search.Patch;
import dev.pagetwin.checker.linux.search.campaign.Campaign;
import dev.pagetwin.checker.linux.search.campaign.Journal;
import dev.pagetwin.checker.linux.search.campaign.Store;
import dev.pagetwin.checker.linux.search.litmus.Sweep;
import dev.pagetwin.checker.linux.triage.Bug;
import dev.pagetwin.checker.linux.verdict.GuestEvidence.UnmetNeeds;
import dev.pagetwin.checker.linux.verdict.VerdictTable;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.OutcomeTable;
import dev.pagetwin.checker.litmus.RunnableCases;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Runs one litmus test on a booted kernel. A litmus test is a short list of system calls. It may have variables, and
 * each choice of their values is one case of the test.
 *
 * <p>A {@link Sweep} runs every case, and collects the outcomes. It repeats a case that has racing calls, preempting
 * them at one point after another. It also repeats a case for each fault that is to be injected.
 *
 * <p>This class sweeps the kernel under test, and then the base (the kernel without the patch) if there is one.
 * {@link Triage} decides whether the failures are new. {@link LitmusReporter} then turns the outcomes into test
 * results.
 */
final class LitmusRun {
    private final KernelRun run;
    private final UserTests.@Nullable TreeContext treeContext;
    private final Debugger debugger;
    private final Triage triage;

    /** The test, with only the cases that this kernel can run. */
    private final Litmus test;

    private final RunnableCases runnableCases;

    /** {@code treeContext} is null if the user gave a ready-made kernel image, and not a source tree. */
    LitmusRun(KernelRun run, UserTests.@Nullable TreeContext treeContext, Debugger debugger, Litmus parsed) {
        this.run = run;
        this.treeContext = treeContext;
        this.debugger = debugger;
        this.triage = new Triage(run, /* failFast= */ true);
        this.runnableCases = RunnableCases.of(
                parsed,
                run.features().pageSize(),
                testCase -> whySkipped(testCase.program(), run.features(), /* isImage= */ treeContext == null));
        this.test = runnableCases.test();
    }

    /** Returns why this kernel cannot run the program of a case, or null if it can. */
    private static @Nullable String whySkipped(Program program, Capabilities kernel, boolean isImage) {
        Feature missingFeature = kernel.missingFeatureFor(program);
        if (missingFeature == null) {
            return kernel.fitsDisk(program.setup()) ? null : "the file is too large for the guest's disk";
        }
        // FAIL_NTH is the injection of allocation failures, which a kernel that is built with --tree supports.
        String advice = isImage && missingFeature.equals(Feature.FAIL_NTH) ? "; --tree can inject them" : "";
        return "needs " + missingFeature + " (pagetwin's probe: "
                + kernel.missing().get(missingFeature) + ")" + advice;
    }

    /**
     * Runs the test, and adds its results to the summary.
     *
     * @param exhaustive whether races are preempted at every instruction
     * @param progressShare the part of the remaining progress bar that the test takes
     */
    void run(boolean exhaustive, double progressShare) {
        runnableCases.caveats().forEach(run.summary()::addCaveat);
        if (test.cases().isEmpty()) {
            run.summary().addWithDetails(VerdictTable.judge(new UnmetNeeds(test.name(), runnableCases.skipped())));
            return;
        }
        int earlierResultCount = run.summary().tests().size();
        boolean completed = false;
        try {
            OutcomeTable<Sweep> table = sweep(exhaustive, progressShare);
            completed = !run.context().stop().shouldStop();
            run.runner().coverage().or(table.tested().results().coverage());
            new LitmusReporter(run, treeContext, debugger, triage, table).addToSummary(runnableCases.messages());
        } finally {
            triage.report(completed);
        }
        addKernelLogToNewBug(earlierResultCount);
        // Report the failures that only the base has shown, since the patch may have fixed them.
        new FixedFailures(run).report(triage.baseFailures());
    }

    /** Sweeps the kernel under test, and then the base unless a failure has ended the test. */
    private OutcomeTable<Sweep> sweep(boolean exhaustive, double progressShare) {
        Runner base = run.base();
        VmConfig baseVm = run.target().base();
        run.releaseVms();
        try (Engine engine = openEngine(run.target().vm(), run.runner(), baseVm, base)) {
            Sweep tested =
                    new Sweep(run.runner(), run.features(), engine, new TestedListener(), /* checksLeaks= */ true);
            OverallProgress.beginStage(run.context(), base == null ? progressShare : progressShare / 2);
            tested.run(test.cases(), exhaustive);
            if (base == null || baseVm == null || triage.hasEndedEarly()) {
                return new OutcomeTable<>(test, tested, /* base= */ null);
            }
            OverallProgress.beginStage(run.context(), shareOfSecondHalf(progressShare));
            return new OutcomeTable<>(test, tested, sweepBase(baseVm, base, tested, exhaustive));
        }
    }

    /**
     * Each of the two sweeps takes half of the test's share of the progress bar. But a stage's share is a share of what
     * is left of the bar. For a test with 0.4, the first sweep takes 0.2 and leaves 0.8, so the second needs 0.2 / 0.8.
     */
    private static double shareOfSecondHalf(double progressShare) {
        return progressShare / (2 - progressShare);
    }

    /** Sweeps the base, and checks that its differences from the {@code tested} sweep are not due to chance. */
    private Sweep sweepBase(VmConfig vm, Runner base, Sweep tested, boolean exhaustive) {
        run.releaseVms();
        // Here the base is the kernel that is swept, and it is compared with no other kernel.
        try (Engine engine = withDiskCache(vm, openEngine(vm, base, /* baseVm= */ null, /* base= */ null))) {
            Sweep baseSweep = new Sweep(base, run.features(), engine, new BaseListener(), /* checksLeaks= */ false);
            baseSweep.run(test.cases(), exhaustive);
            if (!exhaustive) {
                // Each sweep has tried only a sample of the preemption points, and may have missed an outcome by
                // chance. So each sweep now looks for the outcomes that only the other sweep has seen.
                baseSweep.lookForOutcomesOf(tested);
                tested.lookForOutcomesOf(baseSweep);
            }
            // Mark the cases that differ only in values which also vary between runs on the same kernel.
            tested.markNoisyCasesAgainst(baseSweep);
            // The base's coverage and sample programs later show which of the patch's deleted lines were tested.
            base.coverage().or(baseSweep.results().coverage());
            run.samplePrograms().addAll(baseSweep.results().samples());
            return baseSweep;
        }
    }

    /**
     * Wraps an engine so that the base's results are kept on disk. An author runs a test again after each change of the
     * patch, and the base stays the same.
     */
    private Engine withDiskCache(VmConfig base, Engine engine) {
        // The key leaves out the patched kernel. It has only the base, and the base's instructions that the patch
        // changes.
        Patch changedCodeOfBase =
                new Patch(/* changed= */ Code.NONE, /* functions= */ Code.NONE, /* old= */ Code.of(base.changedCode()));
        Campaign cacheKey = new Campaign(base, /* base= */ null, run.features(), changedCodeOfBase);
        Store store = new Store(Directories.parent(base.image()), cacheKey, run.summary()::noteFileError);
        return new Journal(store, engine, run.context().stop());
    }

    /**
     * Returns an engine, which runs a sweep's programs in parallel on the kernel of {@code runner}. The engine reuses
     * the booted VMs that have been released.
     */
    private Engine openEngine(VmConfig vm, Runner runner, @Nullable VmConfig baseVm, @Nullable Runner base) {
        Campaign campaign = new Campaign(vm, baseVm, run.features(), Patch.NONE);
        Kernels kernels = new Kernels(run.features(), Patch.NONE, runner.image(), base == null ? null : base.image());
        return run.target().search().engine(campaign, kernels, run.context());
    }

    /**
     * If the test has found a new bug, adds the kernel log to the bug's result. Does nothing after an interrupt, or if
     * the log could disclose a security bug.
     *
     * @param earlierResultCount how many results the summary had before this test
     */
    private void addKernelLogToNewBug(int earlierResultCount) {
        Bug bug = triage.firstNewBug();
        if (bug == null
                || triage.hasPossibleSecurityBug()
                || run.context().stop().shouldStop()) {
            return;
        }
        List<TestResult> results = run.summary().tests();
        String nameOfResult = FailureReporter.fileNameStem(bug.finding());
        for (int i = earlierResultCount; i < results.size(); i++) {
            if (results.get(i).name().equals(nameOfResult)) {
                results.set(i, debugger.withKernelLog(results.get(i), bug));
            }
        }
    }

    /** Has the failures of the kernel under test judged as they occur. */
    private final class TestedListener extends SweepListener {
        @Override
        public void take(JobResult result) {
            triage.judge(test.name(), result.failures());
        }

        @Override
        public void at(String activity, long done, long total) {
            run.context().progress().at(test.fileName() + ", " + activity, done, total);
        }
    }

    /** Only records the failures of the base. They need no judging, since the patch cannot have caused them. */
    private final class BaseListener extends SweepListener {
        @Override
        public void take(JobResult result) {
            for (JobResult.Failed failed : result.failures()) {
                // ours() has the failures of the kernel that is being swept, which is the base here.
                Failure firstFailure = failed.ours().get(0);
                triage.addFailureOfBase(new Finding(failed.program(), firstFailure));
            }
        }

        @Override
        public void at(String activity, long done, long total) {
            run.context().progress().at(test.fileName() + " on the base, " + activity, done, total);
        }
    }

    /** Receives the results and the progress of a sweep, and tells it when to stop. */
    private abstract class SweepListener implements Sweep.Listener {
        /** Whether the sweep should stop, because a new bug was found or the user has interrupted the run. */
        @Override
        public boolean shouldStop() {
            return triage.hasEndedEarly();
        }

        @Override
        public boolean interrupted() {
            return run.context().stop().shouldStop();
        }
    }
}
