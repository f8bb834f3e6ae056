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

/** Hands out the {@link Job}s of a litmus test, and adds their results to the {@link LitmusResults}. */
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

    void addCase(Litmus.Case testCase) {
        planner.addCase(testCase);
    }

    void addSchedules(SweptRace race, IntStream delays) {
        queue.addSchedules(race, delays);
    }

    @Override
    public @Nullable Job next() {
        return queue.next();
    }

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

    /** After 3 allocations are counted, the case runs with fail-nth=1, 2, 3, and 4, where nothing fails. */
    private void learnInjections(Litmus.Case testCase, InjectionCount job, JobResult result) {
        queue.allowNextPreparation();
        // Not a run of the test, so its counters are dropped. Its coverage must be kept, because a Journal strips known
        // code from later results.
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

    /** The result has no points if the call did not return. A single run is then planned instead. */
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

    /** A race runs with very many delays, so only runs with new values or new code are checked for leaks. */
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

    List<SweptRace> races() {
        return races;
    }

    Set<String> notes() {
        return notes;
    }
}
