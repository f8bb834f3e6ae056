package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.host.Directories;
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
 * <p>To <em>sweep</em> a kernel is to run every case on it, and to collect the outcomes ({@link Sweep}). A case with
 * {@code delay=*} runs many times, preempted at one point after another. A case with {@code fail-nth=*} runs many times
 * too, with one allocation after another made to fail.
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
    void runAndReport(boolean exhaustive, double progressShare) {
        runnableCases.caveats().forEach(run.summary()::addCaveat);
        if (test.cases().isEmpty()) {
            run.summary().addWithDetails(VerdictTable.judge(new UnmetNeeds(test.name(), runnableCases.skipped())));
            return;
        }
        boolean completed = false;
        try {
            OutcomeTable<Sweep> table = sweep(exhaustive, progressShare);
            completed = !run.context().stop().shouldStop();
            run.runner().coverage().or(table.tested().results().coverage());
            new LitmusReporter(run, treeContext, debugger, triage, table).addToSummary(runnableCases.messages());
            recordKernelLogOfNewBug();
        } finally {
            triage.report(completed);
        }
        // Report which failures of the base the patch has fixed.
        new FixedFailures(run).report(triage.baseFailures());
    }

    /** Sweeps the kernel under test, and then the base unless a failure has ended the test. */
    private OutcomeTable<Sweep> sweep(boolean exhaustive, double progressShare) {
        Runner base = run.base();
        VmConfig baseVm = run.target().base();
        double sharePerKernel = base == null ? progressShare : progressShare / 2;
        run.releaseVms();
        try (Engine engine = openEngineForTested()) {
            Sweep tested =
                    new Sweep(run.runner(), run.features(), engine, new TestedListener(), /* checksLeaks= */ true);
            OverallProgress.beginStage(run.context(), sharePerKernel);
            tested.run(test.cases(), exhaustive);
            if (base == null || baseVm == null || triage.hasEndedEarly()) {
                return new OutcomeTable<>(test, tested, /* base= */ null);
            }
            // A stage gets a fraction of what is left of the progress bar, and the first sweep has used some of it.
            double barLeft = 1 - sharePerKernel;
            OverallProgress.beginStage(run.context(), sharePerKernel / barLeft);
            return new OutcomeTable<>(test, tested, sweepBase(baseVm, base, tested, exhaustive));
        }
    }

    /** Sweeps the base, and checks that its differences from the {@code tested} sweep are not due to chance. */
    private Sweep sweepBase(VmConfig vm, Runner base, Sweep tested, boolean exhaustive) {
        run.releaseVms();
        try (Engine engine = withDiskCache(vm, openEngineForBase(vm, base))) {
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

    /** Returns an engine that runs programs in parallel on the kernel under test, and can compare it with the base. */
    private Engine openEngineForTested() {
        Runner base = run.base();
        return openEngine(
                new Campaign(run.target().vm(), run.target().base(), run.features(), Patch.NONE),
                new Kernels(run.features(), Patch.NONE, run.runner().image(), base == null ? null : base.image()));
    }

    /** Returns an engine that runs programs in parallel on the base, and compares it with no other kernel. */
    private Engine openEngineForBase(VmConfig baseVm, Runner base) {
        return openEngine(
                new Campaign(baseVm, /* base= */ null, run.features(), Patch.NONE),
                new Kernels(run.features(), Patch.NONE, base.image(), /* base= */ null));
    }

    /**
     * Opens an engine. Both arguments name the same kernels. They have {@link Patch#NONE}, because a litmus test runs
     * the calls that the user wrote, and is not steered towards the patch as a search is.
     *
     * @param description the kernels, in a form that can be sent to the machines of a cluster
     * @param localVms the kernels' VMs on this machine
     */
    private Engine openEngine(Campaign description, Kernels localVms) {
        return run.target().search().engine(description, localVms, run.context());
    }

    /**
     * Wraps the base's engine in a {@link Journal}, which saves results on disk and reuses them. An author runs a test
     * again after each change of the patch, and the base stays the same.
     */
    private Engine withDiskCache(VmConfig baseVm, Engine engine) {
        Store cache = new Store(Directories.parent(baseVm.image()), cacheKey(baseVm), run.summary()::noteFileError);
        return new Journal(cache, engine, run.context().stop());
    }

    /**
     * Identifies the base's saved results: by the base itself, and by which of its instructions the patch changes. The
     * patch's new code is left out, so that the author can edit it and still reuse the results.
     */
    private Campaign cacheKey(VmConfig baseVm) {
        Code changedInBase = Code.of(baseVm.changedCode());
        Patch withoutNewCode = new Patch(/* changed= */ Code.NONE, /* functions= */ Code.NONE, changedInBase);
        return new Campaign(baseVm, /* base= */ null, run.features(), withoutNewCode);
    }

    /**
     * If the test has found a new bug that will get a result, records the kernel log for that result. Does nothing
     * after an interrupt, or if the log could disclose a security bug.
     */
    private void recordKernelLogOfNewBug() {
        if (triage.hasPossibleSecurityBug() || run.context().stop().shouldStop()) {
            return;
        }
        Bug bug = triage.firstBugThatFailsRun();
        if (bug != null && run.needsOwnResult(bug)) {
            triage.setListing(bug, debugger.listingOf(bug));
        }
    }

    /** Has the failures of the kernel under test judged as they occur. */
    private final class TestedListener extends SweepListener {
        @Override
        public void take(JobResult result) {
            triage.judgeFailures(test.name(), result.failures());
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
                // This engine treats the base as its kernel under test, so the base's failures are "ours".
                List<Failure> onBase = failed.ours();
                triage.addFailureOfBase(new Finding(failed.program(), onBase.get(0)));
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
