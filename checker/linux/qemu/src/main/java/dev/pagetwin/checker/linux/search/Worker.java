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

/**
 * Runs {@link Job}s, which are batches of kernel tests, one at a time. Each thread of an {@link Engine} has its own
 * worker. A job gets all that it needs from its worker:
 *
 * <ul>
 *   <li>{@link #tested} runs programs on the kernel under test. {@link #base} runs them on the <em>base</em>, the
 *       kernel without the patch.
 *   <li>{@link #reportFailures}, {@link #checkForRegression} and {@link #count} add to the job's {@link #result}.
 *   <li>{@link #hasSpentOrMustStop} tells the job when it has done enough work. Work is counted in <em>steps</em>, each
 *       about the cost of one system call.
 * </ul>
 *
 * <p>A worker holds VMs only during a job.
 */
public final class Worker implements Stop {
    private final Kernels kernels;
    private final Stop stop;
    /**
     * Runs programs on the kernel under test. Each job wraps it in a new {@link MeteredKernel}, which counts that job's
     * work.
     */
    private final Runner testedRunner;
    /** Runs programs on the base. Null if the search has no base. */
    private final @Nullable Runner baseRunner;

    /** The cache of {@link #interruptLatency}. */
    private final Map<Integer, Integer> latencyByCpuCount = new HashMap<>();

    private JobResult result = JobResult.empty();
    /** The current job's view of the kernel under test. */
    private MeteredKernel tested;
    /** The current job's view of the base. Null if the search has no base. */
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
     * Runs a job. If QEMU fails after the job has found a kernel failure, that finding is still returned, with QEMU's
     * error in the result.
     *
     * @throws GuestException if QEMU fails before the job has found a failure
     * @throws Runner.Crash if the kernel crashes with no program running
     */
    public JobResult run(Job job) {
        result = JobResult.empty();
        // Closing a runner releases its VMs. The runner itself can be used again.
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

    /** Adds to the result what the runner of the kernel under test has collected during the job, and the job's cost. */
    private void addTotalsOfJob() {
        result.coverage().or(testedRunner.coverage());
        // These page table or TLB rules were broken without known harm. The report only asks the user to review them.
        testedRunner.rulesForReview().forEach(rule -> count(CounterGroup.REVIEW, rule, 1));
        // These are errors of the executor, our program in the guest that makes the system calls.
        testedRunner.errorsBetweenPrograms().forEach(error -> count(CounterGroup.EXECUTOR_ERROR, error.toString(), 1));
        count(Counter.STEPS, SearchBudget.JOB_OVERHEAD + steps());
    }

    /**
     * Counts the checks that were made in a run, and records which way the branches in the patched code went. A program
     * may be paused after its first calls and resumed later. Each of those parts is passed to this method separately.
     */
    private void addChecksAndBranches(Outcome outcome) {
        result.statistics().addChecks(outcome);
        result.branches().addAll(outcome.trace().branchesSincePause());
    }

    /** Records which way the branches went in the code of the base that the patch replaces. */
    private void addBaseBranches(Outcome outcome) {
        for (Trace.Branch branch : outcome.trace().branchesSincePause()) {
            // The branches of both kernels share one set. To keep them apart, the base's instructions 0, 1, 2 ... are
            // stored as -1, -2, -3 ...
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

    /** The result of the current job, for the job to fill. */
    public JobResult result() {
        return result;
    }

    /**
     * Times a call that follows the program {@code prefix} on the kernel under test, and reports any failure. Returns
     * null if the prefix or the call does not run to its end.
     */
    public @Nullable Profile profile(Program prefix, Call call) {
        return tested.profile(prefix, call, this::reportFailuresOf);
    }

    /**
     * Returns how many instructions later than requested an interrupt arrives on the kernel under test. A test of a
     * race uses such an interrupt to preempt a call. The latency is measured once for each number of CPUs.
     */
    public int interruptLatency(int cpus) {
        // Any guest with that many CPUs will do. Take the default settings, with a swap device that the kernel has.
        Call settings =
                Call.of(CallType.SETUP).with(Arg.SWAP, kernels.features().anySwapDevice());
        return latencyByCpuCount.computeIfAbsent(
                cpus, _ -> tested.measureInterruptLatency(Race.onCpus(settings, cpus)));
    }

    /** Whether the job has used {@code limit} steps, or a stop is requested. */
    public boolean hasSpentOrMustStop(long limit) {
        return steps() >= limit || shouldStop();
    }

    /** The steps that the current job has used on both kernels. */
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

    /** Adds to one counter of a group. {@code member} is the name of that counter. */
    public void count(CounterGroup group, String member, long count) {
        result.statistics().add(group, member, count);
    }

    /** Adds the failures of one program on the kernel under test to the result, if it has any. */
    public void reportFailuresOf(Outcome outcome) {
        reportFailures(/* earlier= */ List.of(), outcome, /* theirs= */ null);
    }

    /**
     * Adds the failures of a program on either kernel to the result, if it has any.
     *
     * @param earlier the programs that ran before it in the same boot
     * @param ours the outcome on the kernel under test
     * @param theirs the outcome on the base, or null if the program did not run there
     */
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

    /**
     * Runs a program from its start on the kernel under test, and counts the checks that were made in it. Using the
     * {@link Runner} directly would not count them.
     */
    public Outcome runAndCountChecks(Program program) {
        Outcome outcome = tested.forgetPrefixAndGetRunner().run(program);
        result.statistics().addChecks(outcome);
        return outcome;
    }

    /**
     * Runs an outcome's program on the base too, and reports any <em>regression</em>: something that works only on the
     * base. Does nothing if there is no base, or if the outcome shows no sign of a regression.
     */
    public void checkForRegression(Outcome onTested) {
        MeteredKernel baseKernel = base;
        int firstCallToJudge = 1;
        if (baseKernel != null && Regression.needsRunOnBase(onTested, firstCallToJudge)) {
            Outcome onBase = baseKernel.forgetPrefixAndGetRunner().run(onTested.program());
            checkForRegression(onTested, onBase);
        }
    }

    /** Reports a {@link Regression} if the outcomes show one. */
    public void checkForRegression(Outcome onTested, Outcome onBase) {
        count(Counter.CHECKED_FOR_REGRESSIONS, 1);
        Failure regression = Regression.findBetween(onBase, onTested);
        if (regression != null) {
            Finding finding = new Finding(onTested.program(), regression).withoutCallsAfterFailure();
            result.failures().add(new JobResult.Failed(finding));
        }
    }
}
