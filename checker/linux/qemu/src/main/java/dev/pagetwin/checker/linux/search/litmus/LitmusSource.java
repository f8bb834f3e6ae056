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
 * consists of <em>cases</em>, each a short program of system calls. {@link SweepPhases} adds the cases.
 *
 * <p>A plain case is simply run, by a {@link Schedules} job. A case with a {@code *} first needs a
 * <em>preparation</em>, a job that finds out which values to try:
 *
 * <ul>
 *   <li>For {@code fail-nth=*}, an {@link InjectionCount} counts the allocations of the call that can be made to fail.
 *       The case then runs once with each of them failing.
 *   <li>For {@code delay=*}, a {@link Profiling} finds after how many instructions it is worth preempting the racing
 *       call. {@link SweepPhases} reads that from {@link #races}, and passes its choice to {@link #addSchedules}.
 * </ul>
 *
 * <p>Some of the runs are then repeated, to check them for leaks of kernel memory.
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
        switch (job) {
            case InjectionCount count -> learnInjections(testCase, count, result);
            case Profiling profiling -> learnPreemptionPoints(testCase, profiling.variant(), result);
            case Schedules schedules -> learnOutcomes(testCase, schedules, result);
            default ->
                // The job was a leak check.
                results.addJob(testCase, result);
        }
        listener.accept(result);
    }

    /**
     * Plans the runs for {@code fail-nth=*}. If the job has counted 3 allocations, the case runs with fail-nth=1, 2 and
     * 3, and also with 4, where nothing fails.
     */
    private void learnInjections(Litmus.Case testCase, InjectionCount job, JobResult result) {
        queue.allowNextPreparation();
        // This job is not a run of the test, so its counters are dropped. But its coverage must be kept: a campaign's
        // Journal strips from each result the code that earlier results had, so the later runs may not report it again.
        results.coverage().or(result.coverage());
        long allocations = result.statistics().get(Counter.INJECTED);
        boolean countingWasCutShort = result.statistics().sum(CounterGroup.NO_OUTCOME) > 0;
        if (countingWasCutShort) {
            notes.add("fail-nth=* ended where the call did not return");
        }
        if (allocations == Arg.FAIL_NTH.max()) {
            notes.add("left out: fail-nth above " + Arg.FAIL_NTH.max());
        }
        long lastNth = Math.min(allocations + 1, Arg.FAIL_NTH.max());
        for (int nth = 1; nth <= lastNth; nth++) {
            planner.addProgram(testCase, job.programFailingAt(nth));
        }
    }

    /**
     * Takes the result of a {@link Profiling}, and adds the race to {@link #races}. The result has one set of
     * preemption points, or none if the call did not return. Without points, a single run is planned instead.
     */
    private void learnPreemptionPoints(Litmus.Case testCase, Variant variant, JobResult result) {
        queue.allowNextPreparation();
        if (result.points().isEmpty()) {
            queue.addSingleRun(testCase, variant);
            results.runsOf(testCase).markIncomplete();
            notes.add("left out: the preemption points of a call that did not return when it ran alone");
        } else {
            races.add(new SweptRace(testCase, variant, result.points().get(0)));
        }
    }

    /**
     * Records the results of runs, and plans the checks for leaks. A race runs with very many delays, so its runs are
     * checked only if they have observed new values or run new kernel code. A single run is checked if it has passed.
     */
    private void learnOutcomes(Litmus.Case testCase, Schedules job, JobResult result) {
        results.addJob(testCase, result);
        boolean isSingleRun = job.delays().isEmpty();
        for (JobResult.RunsWithOutcome runsWithSameOutcome : result.answers()) {
            boolean showsSomethingNew = results.addRuns(testCase, job.variant(), runsWithSameOutcome);
            boolean hasPassed = runsWithSameOutcome.count() > 0;
            if (checksLeaks && (showsSomethingNew || (isSingleRun && hasPassed))) {
                queue.addLeakCheck(testCase, runsWithSameOutcome.program());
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
