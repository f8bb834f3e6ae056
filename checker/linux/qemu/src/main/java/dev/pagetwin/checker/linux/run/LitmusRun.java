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

/** Runs every case of one litmus test on the tested kernel, and then on the base if there is one. */
final class LitmusRun {
    private final KernelRun run;
    private final UserTests.@Nullable TreeContext treeContext;
    private final Debugger debugger;
    private final Triage triage;

    /** The test, with only the cases that this kernel can run. */
    private final Litmus test;

    private final RunnableCases runnableCases;

    /** {@code treeContext} is null for a kernel image. */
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

    private static @Nullable String whySkipped(Program program, Capabilities kernel, boolean isImage) {
        Feature missingFeature = kernel.missingFeatureFor(program);
        if (missingFeature == null) {
            return kernel.fitsDisk(program.setup()) ? null : "the file is too large for the guest's disk";
        }
        String advice = isImage && missingFeature.equals(Feature.FAIL_NTH) ? "; --tree can inject them" : "";
        return "needs " + missingFeature + " (pagetwin's probe: "
                + kernel.missing().get(missingFeature) + ")" + advice;
    }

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
        new FixedFailures(run).report(triage.baseFailures());
    }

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

    private Sweep sweepBase(VmConfig vm, Runner base, Sweep tested, boolean exhaustive) {
        run.releaseVms();
        try (Engine engine = withDiskCache(vm, openEngineForBase(vm, base))) {
            Sweep baseSweep = new Sweep(base, run.features(), engine, new BaseListener(), /* checksLeaks= */ false);
            baseSweep.run(test.cases(), exhaustive);
            if (!exhaustive) {
                // A sweep only samples the preemption points, so each looks for the outcomes that only the other has
                // seen.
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

    private Engine openEngineForTested() {
        Runner base = run.base();
        return openEngine(
                new Campaign(run.target().vm(), run.target().base(), run.features(), Patch.NONE),
                new Kernels(run.features(), Patch.NONE, run.runner().image(), base == null ? null : base.image()));
    }

    private Engine openEngineForBase(VmConfig baseVm, Runner base) {
        return openEngine(
                new Campaign(baseVm, /* base= */ null, run.features(), Patch.NONE),
                new Kernels(run.features(), Patch.NONE, base.image(), /* base= */ null));
    }

    /**
     * Both arguments name the same kernels, with {@link Patch#NONE}, because a litmus test is not steered to the patch.
     */
    private Engine openEngine(Campaign description, Kernels localVms) {
        return run.target().search().engine(description, localVms, run.context());
    }

    /** An author runs a test again after each change of the patch, and the base stays the same. */
    private Engine withDiskCache(VmConfig baseVm, Engine engine) {
        Store cache = new Store(Directories.parent(baseVm.image()), cacheKey(baseVm), run.summary()::noteFileError);
        return new Journal(cache, engine, run.context().stop());
    }

    /** Leaves out the patch's new code, so that the author can edit it and still reuse the base's results. */
    private Campaign cacheKey(VmConfig baseVm) {
        Code changedInBase = Code.of(baseVm.changedCode());
        Patch withoutNewCode = new Patch(/* changed= */ Code.NONE, /* functions= */ Code.NONE, changedInBase);
        return new Campaign(baseVm, /* base= */ null, run.features(), withoutNewCode);
    }

    private void recordKernelLogOfNewBug() {
        if (triage.hasPossibleSecurityBug() || run.context().stop().shouldStop()) {
            return;
        }
        Bug bug = triage.firstBugThatFailsRun();
        if (bug != null && run.needsOwnResult(bug)) {
            triage.setListing(bug, debugger.listingOf(bug));
        }
    }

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

    /** The base's failures need no judging, since the patch cannot have caused them. */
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

    private abstract class SweepListener implements Sweep.Listener {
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
