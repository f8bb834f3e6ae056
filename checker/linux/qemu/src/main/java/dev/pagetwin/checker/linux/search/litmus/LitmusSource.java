package dev.pagetwin.checker.linux.search.litmus;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.CounterGroup;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.LeakCheck;
import dev.pagetwin.checker.linux.search.Source;
import dev.pagetwin.checker.litmus.CallMeasure;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.Variant;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Plans the jobs of a litmus test, and adds their results to the {@link LitmusResults}. A litmus test is a short
 * program of system calls, and a <em>case</em> is the test with one choice of its parameters. A {@link Variant} is a
 * case arranged for running, for example with a certain call of its race preempted.
 *
 * <p>Two arguments make a case run many times. With {@code fail-nth=*}, the call's first allocation fails, then its
 * second, and so on. With {@code delay=*}, the call is preempted after a varying number of instructions, the
 * <em>delay</em>. The <em>outcome</em> of a run is the set of values that the test asks to see.
 *
 * <p>There are three queues of jobs, in this order of priority:
 *
 * <ol>
 *   <li><em>Single runs</em> of a variant, and leak checks. They come first, so that a simple bug shows early.
 *   <li><em>Preparations.</em> For {@code fail-nth=*}, an {@link InjectionCount} finds how many failures can be
 *       injected. For {@code delay=*}, a {@link Profiling} finds where the call can be preempted.
 *   <li><em>Schedules</em>, which are runs of a race with one delay each. The {@link Sweep} chooses the delays once the
 *       {@link #races} are profiled.
 * </ol>
 */
final class LitmusSource implements Source {
    private static final int SCHEDULES_PER_JOB = 100;

    /** A job, and the case that its result belongs to. */
    private record CaseJob(Litmus.Case testCase, Job job) {}

    /** The delays with which a race has yet to run. An iterator is used, since there may be millions of delays. */
    private record PendingDelays(SweptRace race, Iterator<Integer> delays) {}

    private final Capabilities kernel;
    private final LitmusResults results;
    private final Consumer<JobResult> listener;
    private final boolean checksLeaks;

    private final Deque<CaseJob> singleRuns = new ArrayDeque<>();
    private final Deque<CaseJob> preparations = new ArrayDeque<>();
    private final Deque<PendingDelays> schedules = new ArrayDeque<>();

    /** The case of each running job, oldest first. Results reach {@link #learn} in the same order. */
    private final Deque<Litmus.Case> running = new ArrayDeque<>();

    private final List<SweptRace> races = new ArrayList<>();
    private final Set<String> notes = new LinkedHashSet<>();

    /** Whether a preparation is running. Only one preparation runs at a time, since profiling needs a VM of its own. */
    private boolean preparing;

    /** The {@code listener} gets each result after it has been added to {@code results}. */
    LitmusSource(Capabilities kernel, LitmusResults results, Consumer<JobResult> listener, boolean checksLeaks) {
        this.kernel = kernel;
        this.results = results;
        this.listener = listener;
        this.checksLeaks = checksLeaks;
    }

    /** Plans the single runs of a case, and the jobs that add its {@link #races}. */
    void addCase(Litmus.Case testCase) {
        // The facts are the values that the test asks to see, such as a page flag or the cost of a call.
        boolean countsInstructions = testCase.facts().named().stream()
                .anyMatch(fact -> CallMeasure.named(fact.name()) == CallMeasure.INSTRUCTIONS);
        if (kernel.countsSlabs() && countsInstructions) {
            notes.add(
                    "instructions include slab debugging, which makes each allocation cost more; --append slub_debug=- turns it off, and the check for slab leaks with it");
        }
        // injected() is the index of the call with fail-nth=*, if there is one.
        if (testCase.injected() == Program.NO_CALL) {
            addProgram(testCase, testCase.program());
        } else {
            preparations.add(new CaseJob(testCase, new InjectionCount(testCase.program(), testCase.injected())));
        }
    }

    /** Plans a run of a race with each of some delays. */
    void addSchedules(SweptRace race, IntStream delays) {
        Iterator<Integer> iterator = delays.iterator();
        if (iterator.hasNext()) {
            schedules.add(new PendingDelays(race, iterator));
        }
    }

    /** The races that have been profiled. */
    List<SweptRace> races() {
        return races;
    }

    /** Notes on the runs that were left out or are not judged. */
    Set<String> notes() {
        return notes;
    }

    /** Returns a job from the first of the three queues that can give one, or null if none can. */
    @Override
    public @Nullable Job next() {
        CaseJob next;
        if (!singleRuns.isEmpty()) {
            next = singleRuns.remove();
        } else if (!preparations.isEmpty() && !preparing) {
            preparing = true;
            next = preparations.remove();
        } else if (!schedules.isEmpty()) {
            next = nextSchedules();
        } else {
            return null;
        }
        running.add(next.testCase);
        return next.job;
    }

    /** Makes a job of the next delays of the first waiting race. */
    private CaseJob nextSchedules() {
        PendingDelays pending = schedules.element();
        List<Integer> delays = new ArrayList<>();
        while (pending.delays.hasNext() && delays.size() < SCHEDULES_PER_JOB) {
            delays.add(pending.delays.next());
        }
        if (!pending.delays.hasNext()) {
            schedules.remove();
        }
        Litmus.Case testCase = pending.race.testCase();
        return new CaseJob(testCase, new Schedules(pending.race.variant(), delays, testCase.facts()));
    }

    /** Takes the result of a finished job, and plans the jobs that follow from it. */
    @Override
    public void learn(Job job, JobResult result) {
        Litmus.Case testCase = running.remove();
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
        preparing = false;
        // Only the coverage of this job is kept. Later jobs cannot be relied on to report the same code: if results are
        // saved in a Journal, each instruction is reported only by the first job that ran it.
        results.coverage().or(result.coverage());
        long injected = result.statistics().get(Counter.INJECTED);
        if (result.statistics().sum(CounterGroup.NO_OUTCOME) > 0) {
            notes.add("fail-nth=* ended where the call did not return");
        }
        if (injected == Arg.FAIL_NTH.max()) {
            notes.add("left out: fail-nth above " + Arg.FAIL_NTH.max());
        }
        for (int nth = 1; nth <= Math.min(injected + 1, Arg.FAIL_NTH.max()); nth++) {
            addProgram(testCase, job.failing(nth));
        }
    }

    /** Adds a profiled race. If its call did not return, plans a single run instead. */
    private void learnPreemptionPoints(Litmus.Case testCase, Variant variant, JobResult result) {
        preparing = false;
        if (result.points().isEmpty()) {
            addSingleRun(testCase, variant);
            results.of(testCase).markIncomplete();
            notes.add("left out: the preemption points of a call that did not return when it ran alone");
        } else {
            races.add(new SweptRace(testCase, variant, result.points().get(0)));
        }
    }

    /** Plans a leak check for each single run that has passed, and for each schedule that has shown something new. */
    private void learnOutcomes(Litmus.Case testCase, Schedules job, JobResult result) {
        results.addJob(testCase, result);
        for (JobResult.Answered runs : result.answers()) {
            boolean showsSomethingNew = results.addRuns(testCase, job.variant(), runs);
            // "runs" is a group of runs with the same outcome. Its count is 0 if the runs failed or ended early. A job
            // without delays is a single run.
            boolean isPassedSingleRun = job.delays().isEmpty() && runs.count() > 0;
            if (checksLeaks && (showsSomethingNew || isPassedSingleRun)) {
                singleRuns.addFirst(
                        new CaseJob(testCase, new LeakCheck(List.of(runs.program()), /* transitions= */ List.of())));
            }
        }
    }

    /** Plans one program of a case: a single run or, with {@code delay=*}, the profiling of each variant. */
    private void addProgram(Litmus.Case testCase, Program program) {
        // preempted() is the index of the call with delay=*, if there is one.
        boolean sweepsDelay = testCase.preempted() != Program.NO_CALL;
        List<Variant> variants =
                sweepsDelay ? variants(program, testCase.preempted()) : List.of(Variant.asWritten(program));
        // A variant is "unchecked" if the specification cannot judge its results.
        boolean unchecked =
                variants.stream().anyMatch(variant -> variant.program().uses(Arg.UNCHECKED));
        noteLimits(program, unchecked);
        if (program.uses(Arg.RACE) && (unchecked || sweepsDelay)) {
            // Also run the racing calls one after the other. Only this run is judged in full, and compared with the
            // unpatched kernel. It adds no outcome to the table of the test.
            addSingleRun(testCase, Variant.withoutOutcome(program));
        }
        for (Variant variant : variants) {
            if (sweepsDelay) {
                preparations.add(new CaseJob(testCase, new Profiling(variant)));
            } else {
                addSingleRun(testCase, variant);
            }
        }
    }

    /** Plans one run of a variant as it stands. That is a {@link Schedules} job with no delays. */
    private void addSingleRun(Litmus.Case testCase, Variant variant) {
        singleRuns.add(new CaseJob(testCase, new Schedules(variant, /* delays= */ List.of(), testCase.facts())));
    }

    /**
     * Adds notes on what is not judged or not shown in a program.
     *
     * @param unchecked whether the specification does not judge the results of one of the program's variants
     */
    private void noteLimits(Program program, boolean unchecked) {
        if (unchecked) {
            String scope =
                    program.uses(Arg.UNCHECKED) ? "this program" : "this race, only those of its calls in sequence";
            notes.add("unchecked: the specification does not judge the results, data and tags of " + scope);
        }
        if (program.calls().stream().anyMatch(call -> call.is(Arg.VIEW, "system") || call.is(Arg.VIEW, "thp"))) {
            notes.add("left out: the counters that observe reads; ask for one as in show 2:vmstat.pswpin");
        }
    }

    /**
     * Returns the variants of the race whose first call is at index {@code first}. Each variant preempts one of the
     * racing calls, on a guest with either one CPU or two.
     */
    private List<Variant> variants(Program program, int first) {
        // race=N on a call means that it races against the N calls that follow it.
        int otherRacingCalls = program.calls().get(first).get(Arg.RACE);
        int minCpus = program.setup().get(Arg.CPUS);
        int maxCpus = minCpus;
        if (otherRacingCalls > 0 && kernel.has(Feature.TWO_CPUS)) {
            maxCpus = 2;
        } else if (otherRacingCalls > 0) {
            notes.add("left out: " + Feature.TWO_CPUS + ": " + kernel.missing().get(Feature.TWO_CPUS));
        }
        List<Variant> variants = new ArrayList<>();
        for (int cpus = minCpus; cpus <= maxCpus; cpus++) {
            for (int preemptedCall = 0; preemptedCall <= otherRacingCalls; preemptedCall++) {
                Variant variant = RaceVariants.of(program, first, preemptedCall, cpus, kernel);
                if (variant == null) {
                    // The executor is the program in the guest that makes the calls.
                    String call =
                            program.calls().get(first + preemptedCall).type().text();
                    notes.add("left out: preempting " + call + ", which the executor cannot do in this race");
                } else {
                    variants.add(variant);
                }
            }
        }
        return variants;
    }
}
