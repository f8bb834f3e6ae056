package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.guest.vm.Vm;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Regression;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.search.state.Race;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Runs {@link Job}s one at a time, for one thread of an {@link Engine}. It holds VMs only during a job. */
public final class Worker implements Stop {
    private final Kernels kernels;
    private final Stop stop;
    private final Runner testedRunner;
    private final @Nullable Runner baseRunner;

    private final Map<Integer, Integer> latencyByCpuCount = new HashMap<>();

    private JobResult result = JobResult.empty();
    private MeteredKernel tested;
    private @Nullable MeteredKernel base;

    public Worker(Kernels kernels, Stop stop) {
        Vm.Image baseImage = kernels.base();
        this.kernels = kernels;
        this.stop = stop;
        this.testedRunner = new Runner(kernels.tested());
        this.baseRunner = baseImage == null ? null : new Runner(baseImage);
        // This is a placeholder, which run() replaces for each job.
        this.tested = new MeteredKernel(testedRunner, _ -> {});
    }

    /**
     * If QEMU fails after the job has found a failure, that is still returned, with QEMU's error in the result.
     *
     * @throws GuestException if QEMU fails before the job has found a failure
     * @throws Runner.Crash if the kernel crashes with no program running
     */
    public JobResult run(Job job) {
        result = JobResult.empty();
        // Closing a runner only releases its VMs. It can be used again.
        try (Runner openTested = testedRunner;
                @Nullable Runner openBase = baseRunner) {
            forgetPreviousJob();
            tested = new MeteredKernel(openTested, this::addChecksAndBranches);
            base = openBase == null ? null : new MeteredKernel(openBase, this::addBaseBranches);
            if (!shouldStop()) {
                job.run(this);
            }
            addTotalsOfJob();
        } catch (GuestException e) {
            if (result.failures().isEmpty()) {
                throw e;
            }
            result.coverage().or(testedRunner.coverage());
            result.errors().add(String.valueOf(e.getMessage()));
        }
        return result;
    }

    private void forgetPreviousJob() {
        testedRunner.coverage().clear();
        testedRunner.rulesForReview().clear();
        testedRunner.errorsBetweenPrograms().clear();
    }

    private void addTotalsOfJob() {
        result.coverage().or(testedRunner.coverage());
        testedRunner.rulesForReview().forEach(rule -> count(CounterGroup.REVIEW, rule, 1));
        testedRunner.errorsBetweenPrograms().forEach(error -> count(CounterGroup.EXECUTOR_ERROR, error.toString(), 1));
        count(Counter.STEPS, SearchBudget.JOB_OVERHEAD + steps());
    }

    /** Gets each part of a paused and resumed program separately. */
    private void addChecksAndBranches(Outcome outcome) {
        result.statistics().addChecks(outcome);
        result.branches().addAll(outcome.trace().branchesSincePause());
    }

    private void addBaseBranches(Outcome outcome) {
        for (Trace.Branch branch : outcome.trace().branchesSincePause()) {
            // Both kernels share one set, so the base's instructions 0, 1, 2 ... are stored as -1, -2, -3 ...
            int negativeNumber = -1 - branch.instruction();
            result.branches().add(new Trace.Branch(negativeNumber, branch.taken()));
        }
    }

    public Kernels kernels() {
        return kernels;
    }

    public MeteredKernel tested() {
        return tested;
    }

    public @Nullable MeteredKernel base() {
        return base;
    }

    public JobResult result() {
        return result;
    }

    /** Reports any failure. Returns null if the prefix or the call does not run to its end. */
    public @Nullable Profile profile(Program prefix, Call call) {
        return tested.profile(prefix, call, this::reportFailuresOf);
    }

    /** How many instructions later than requested an interrupt arrives. */
    public int interruptLatency(int cpus) {
        // Any guest with that many CPUs will do.
        Call settings =
                Call.of(CallType.SETUP).with(Arg.SWAP, kernels.features().anySwapDevice());
        return latencyByCpuCount.computeIfAbsent(
                cpus, _ -> tested.measureInterruptLatency(Race.onCpus(settings, cpus)));
    }

    public boolean hasSpentOrMustStop(long limit) {
        return steps() >= limit || shouldStop();
    }

    public long steps() {
        return tested.steps() + (base == null ? 0 : base.steps());
    }

    @Override
    public boolean shouldStop() {
        return stop.shouldStop();
    }

    public void count(Counter counter, long count) {
        result.statistics().add(counter, count);
    }

    public void count(CounterGroup group, String member, long count) {
        result.statistics().add(group, member, count);
    }

    public void reportFailuresOf(Outcome outcome) {
        reportFailures(/* earlier= */ List.of(), outcome, /* theirs= */ null);
    }

    /** {@code ours} is the outcome on the tested kernel, and {@code theirs} that on the base, if it ran there. */
    public void reportFailures(List<Program> earlier, Outcome ours, @Nullable Outcome theirs) {
        Finding findingOnBase = theirs == null ? null : findingIfFailed(theirs);
        if (ours.failure() != null || findingOnBase != null) {
            result.failures()
                    .add(new JobResult.Failed(List.copyOf(earlier), ours.program(), ours.failures(), findingOnBase));
        }
    }

    private static @Nullable Finding findingIfFailed(Outcome outcome) {
        Failure failure = outcome.failure();
        return failure == null ? null : new Finding(outcome.program(), failure);
    }

    /** Using the {@link Runner} directly would not count the checks. */
    public Outcome runAndCountChecks(Program program) {
        Outcome outcome = tested.forgetPrefixAndGetRunner().run(program);
        result.statistics().addChecks(outcome);
        return outcome;
    }

    /** Runs the program on the base, if the outcome shows a sign of a regression. */
    public void checkForRegression(Outcome onTested) {
        MeteredKernel baseKernel = base;
        int firstCallToJudge = 1;
        if (baseKernel != null && Regression.needsRunOnBase(onTested, firstCallToJudge)) {
            Outcome onBase = baseKernel.forgetPrefixAndGetRunner().run(onTested.program());
            checkForRegression(onTested, onBase);
        }
    }

    public void checkForRegression(Outcome onTested, Outcome onBase) {
        count(Counter.CHECKED_FOR_REGRESSIONS, 1);
        Failure regression = Regression.findBetween(onBase, onTested);
        if (regression != null) {
            Finding finding = new Finding(onTested.program(), regression).withoutCallsAfterFailure();
            result.failures().add(new JobResult.Failed(finding));
        }
    }
}
