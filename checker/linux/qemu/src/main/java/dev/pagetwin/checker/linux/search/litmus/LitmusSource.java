package dev.pagetwin.checker.linux.search.litmus;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.CounterGroup;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.Source;
import dev.pagetwin.checker.litmus.CallMeasure;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.Variant;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Plans the runs of a litmus test as {@link Job}s, and adds their results to the {@link LitmusResults}.
 * {@link SweepPhases} drives this class. A litmus test consists of <em>cases</em>, each a short program of system
 * calls. Most cases run once. But a call can <em>sweep</em> one of two arguments, which means that the case runs with
 * many values of that argument:
 *
 * <ul>
 *   <li>With {@code fail-nth=*}, the call's first allocation fails, then its second, and so on. An
 *       {@link InjectionCount} job first finds how many failures can be injected.
 *   <li>With {@code delay=*}, a racing call preempts the call after a varying number of instructions, the delay. The
 *       race is rearranged into {@link Variant}s, so that each racing call is the preempted call once. A
 *       {@link Profiling} job finds the promising delays of each variant. The caller then chooses delays for these
 *       {@link #races}, and passes them to {@link #addSchedules}. A <em>schedule</em> is one run with one delay.
 * </ul>
 */
final class LitmusSource implements Source {

    private final Capabilities kernel;
    private final LitmusResults results;
    private final Consumer<JobResult> listener;
    private final boolean checksLeaks;
    private final LitmusJobQueue queue = new LitmusJobQueue();

    private final List<SweptRace> races = new ArrayList<>();
    private final Set<String> notes = new LinkedHashSet<>();

    /** The {@code listener} gets each result after it has been added to {@code results}. */
    LitmusSource(Capabilities kernel, LitmusResults results, Consumer<JobResult> listener, boolean checksLeaks) {
        this.kernel = kernel;
        this.results = results;
        this.listener = listener;
        this.checksLeaks = checksLeaks;
    }

    /** Plans the first jobs of a case. Their results may lead to further jobs; see {@link #learn}. */
    void addCase(Litmus.Case testCase) {
        // facts() has the values that the test asks to see. countsSlabs() is true if the kernel has slab debugging on.
        boolean countsInstructions = testCase.facts().named().stream()
                .anyMatch(fact -> CallMeasure.named(fact.name()) == CallMeasure.INSTRUCTIONS);
        if (kernel.countsSlabs() && countsInstructions) {
            notes.add(
                    "instructions include slab debugging, which makes each allocation cost more; --append slub_debug=- turns it off, and the check for slab leaks with it");
        }
        boolean sweepsFailNth = testCase.sweptFailureCall() != Program.NO_CALL;
        if (sweepsFailNth) {
            queue.addPreparation(testCase, new InjectionCount(testCase.program(), testCase.sweptFailureCall()));
        } else {
            addProgram(testCase, testCase.program());
        }
    }

    /** Plans one program of a case: a single run or, with {@code delay=*}, the profiling of each variant. */
    private void addProgram(Litmus.Case testCase, Program program) {
        boolean sweepsDelay = testCase.sweptDelayCall() != Program.NO_CALL;
        List<Variant> variants = sweepsDelay
                ? RaceVariants.allOf(program, testCase.sweptDelayCall(), kernel, notes)
                : List.of(Variant.asWritten(program));
        // A program is marked UNCHECKED if the specification cannot predict its results.
        boolean isBeyondSpecification =
                variants.stream().anyMatch(variant -> variant.program().uses(Arg.UNCHECKED));
        noteLimits(program, isBeyondSpecification);
        if (program.uses(Arg.RACE) && (isBeyondSpecification || sweepsDelay)) {
            // Also run the racing calls one after the other. Only this run gets all checks, and is compared with the
            // unpatched kernel. It only looks for failures: the values that it observes are not shown in the report.
            queue.addSingleRun(testCase, Variant.withoutOutcome(program));
        }
        for (Variant variant : variants) {
            if (sweepsDelay) {
                queue.addPreparation(testCase, new Profiling(variant));
            } else {
                queue.addSingleRun(testCase, variant);
            }
        }
    }

    /**
     * Adds notes on what is not checked or not shown in a program.
     *
     * @param isBeyondSpecification whether the specification cannot predict the results of some variant of the program
     */
    private void noteLimits(Program program, boolean isBeyondSpecification) {
        if (isBeyondSpecification) {
            String scope =
                    program.uses(Arg.UNCHECKED) ? "this program" : "this race, only those of its calls in sequence";
            notes.add("unchecked: the specification does not judge the results, data and tags of " + scope);
        }
        // The call "observe" reads the kernel's counters if its view is one of these two.
        if (program.calls().stream().anyMatch(call -> call.is(Arg.VIEW, "system") || call.is(Arg.VIEW, "thp"))) {
            notes.add("left out: the counters that observe reads; ask for one as in show 2:vmstat.pswpin");
        }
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
        // Keep the coverage of this job, although its other results are dropped. If results are saved to disk (see
        // Journal), only the first job that runs an instruction reports it. No later job would report this code again.
        results.coverage().or(result.coverage());
        long injected = result.statistics().get(Counter.INJECTED);
        if (result.statistics().sum(CounterGroup.NO_OUTCOME) > 0) {
            notes.add("fail-nth=* ended where the call did not return");
        }
        if (injected == Arg.FAIL_NTH.max()) {
            notes.add("left out: fail-nth above " + Arg.FAIL_NTH.max());
        }
        for (int nth = 1; nth <= Math.min(injected + 1, Arg.FAIL_NTH.max()); nth++) {
            addProgram(testCase, job.programFailingAt(nth));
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
