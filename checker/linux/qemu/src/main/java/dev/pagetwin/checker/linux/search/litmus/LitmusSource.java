package dev.pagetwin.checker.linux.search.litmus;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.CounterGroup;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.Source;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.Variant;
import dev.pagetwin.checker.litmus.syscall.Arg;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Hands out the {@link Job}s of a litmus test, and adds their results to the {@link LitmusResults}. A litmus test
 * consists of <em>cases</em>, each a short program of system calls. {@link SweepPhases} drives this class.
 *
 * <p>The {@link CasePlanner} queues the first jobs of each case. The result of a job can lead to further jobs:
 *
 * <ul>
 *   <li>An {@link InjectionCount} has counted the allocations of a call that can be made to fail. The case then runs
 *       once with each of them failing.
 *   <li>A {@link Profiling} has found the moments at which to preempt a racing call. Each is given as a <em>delay</em>,
 *       a number of instructions from the start of the call. The race joins the {@link #races}. The caller then chooses
 *       delays for it, and passes them to {@link #addSchedules}. A <em>schedule</em> is one run with one delay.
 *   <li>A {@link Schedules} job has run a program with several delays, or just once as it is. Some of those runs are
 *       then checked for leaks.
 * </ul>
 */
final class LitmusSource implements Source {
    private final LitmusResults results;
    private final Consumer<JobResult> listener;
    private final boolean checksLeaks;
    private final LitmusJobQueue queue = new LitmusJobQueue();

    private final List<SweptRace> races = new ArrayList<>();
    private final Set<String> notes = new LinkedHashSet<>();
    private final CasePlanner planner;

    /** The {@code listener} gets each result after it has been added to {@code results}. */
    LitmusSource(Capabilities kernel, LitmusResults results, Consumer<JobResult> listener, boolean checksLeaks) {
        this.results = results;
        this.listener = listener;
        this.checksLeaks = checksLeaks;
        this.planner = new CasePlanner(kernel, queue, notes);
    }

    /** Plans the first jobs of a case. Their results may lead to further jobs; see {@link #learn}. */
    void addCase(Litmus.Case testCase) {
        planner.addCase(testCase);
    }

    /** Plans a run of a race with each of the delays. */
    void addSchedules(SweptRace race, IntStream delays) {
        queue.addSchedules(race, delays);
    }

    @Override
    public @Nullable Job next() {
        return queue.next();
    }

    /** Takes the result of a finished job, and plans the jobs that follow from it. */
    @Override
    public void learn(Job job, JobResult result) {
        Litmus.Case testCase = queue.finishOldestJob();
        if (job instanceof InjectionCount count) {
            learnInjections(testCase, count, result);
        } else if (job instanceof Profiling profiling) {
            learnPreemptionPoints(testCase, profiling.variant(), result);
        } else if (job instanceof Schedules runs) {
            learnOutcomes(testCase, runs, result);
        } else {
            // The job was a leak check.
            results.addJob(testCase, result);
        }
        listener.accept(result);
    }

    /**
     * Plans the case with fail-nth=1, 2, and so on, up to the number of failures that the job has counted. One further
     * run has the next higher number, so that nothing fails in it.
     */
    private void learnInjections(Litmus.Case testCase, InjectionCount job, JobResult result) {
        queue.finishPreparation();
        // This job is not a run of the test, so only its coverage is kept. Later jobs run the same code, but may not
        // report it: when a Journal saves the results, only the first job that runs an instruction reports it.
        results.coverage().or(result.coverage());
        long injected = result.statistics().get(Counter.INJECTED);
        if (result.statistics().sum(CounterGroup.NO_OUTCOME) > 0) {
            notes.add("fail-nth=* ended where the call did not return");
        }
        if (injected == Arg.FAIL_NTH.max()) {
            notes.add("left out: fail-nth above " + Arg.FAIL_NTH.max());
        }
        for (int nth = 1; nth <= Math.min(injected + 1, Arg.FAIL_NTH.max()); nth++) {
            planner.addProgram(testCase, job.programFailingAt(nth));
        }
    }

    /**
     * Takes the result of a {@link Profiling}, and adds the variant to the {@link #races}. If the call did not return,
     * no delays are known, so a single run is planned instead.
     */
    private void learnPreemptionPoints(Litmus.Case testCase, Variant variant, JobResult result) {
        queue.finishPreparation();
        if (result.points().isEmpty()) {
            queue.addSingleRun(testCase, variant);
            results.runsOf(testCase).markIncomplete();
            notes.add("left out: the preemption points of a call that did not return when it ran alone");
        } else {
            races.add(new SweptRace(testCase, variant, result.points().get(0)));
        }
    }

    /**
     * Records the results of runs. Plans a check for leaks of kernel memory for each single run that has passed, and
     * for each schedule that has observed new values or run new kernel code.
     */
    private void learnOutcomes(Litmus.Case testCase, Schedules job, JobResult result) {
        results.addJob(testCase, result);
        for (JobResult.Answered runs : result.answers()) {
            boolean showsSomethingNew = results.addRuns(testCase, job.variant(), runs);
            // A job without delays is a single run. count() counts only runs that have neither failed nor ended early.
            boolean isPassedSingleRun = job.delays().isEmpty() && runs.count() > 0;
            if (checksLeaks && (showsSomethingNew || isPassedSingleRun)) {
                queue.addLeakCheck(testCase, runs.program());
            }
        }
    }

    /** The races that have been profiled. */
    List<SweptRace> races() {
        return races;
    }

    /** Notes for the report on what was left out or not checked. */
    Set<String> notes() {
        return notes;
    }
}
