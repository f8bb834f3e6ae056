package dev.pagetwin.checker.linux.search.litmus;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.CounterGroup;
import dev.pagetwin.checker.linux.search.Engine;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.Scheduler;
import dev.pagetwin.checker.linux.search.Statistics;
import dev.pagetwin.checker.litmus.Answer;
import dev.pagetwin.checker.litmus.CaseRuns;
import dev.pagetwin.checker.litmus.Column;
import dev.pagetwin.checker.litmus.Fact;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.spec.monitor.Exemption;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Runs a litmus test on one kernel, and holds its results, which are one {@link Column} of the report's table.
 *
 * <p>A litmus test has <em>cases</em>, which are short programs, and a case may have a <em>race</em> of several calls.
 * The <em>delay</em> is the number of instructions after which one of those calls is preempted. A race with
 * {@code delay=*} is <em>swept</em>: it runs many times, with another delay each time. One such run is a
 * <em>schedule</em>. {@link #run} has three phases:
 *
 * <ol>
 *   <li>Run the cases that have no swept race, and <em>profile</em> each race: find where its call can be preempted.
 *   <li>Run each race with its <em>likely</em> delays, the delays most likely to show a bug. They preempt the call
 *       where it accesses shared kernel memory or releases a lock.
 *   <li>Run each race with the other delays, or with a sample of them.
 * </ol>
 *
 * <p>The <em>outcome</em> of a run, an {@link Answer}, is the set of values that the test asks to see.
 *
 * <p>To compare two kernels, {@link #lookFor} searches for the outcomes that only the other kernel has shown, and
 * {@link #confirmAgainst} finds the differences that are only noise. An {@link Engine} executes the jobs, and
 * the {@link Scheduler} hands them out in such a way that every engine gives the same outcomes.
 */
public final class Sweep implements Column {
    /**
     * How far {@link #lookFor} searches, in instructions, before and after the delay at which the other kernel showed
     * the missing outcome.
     */
    private static final int SEARCH_RADIUS = 300;

    /**
     * Receives a sweep's results and its progress ({@link #at}). The listener can also stop the sweep, by returning
     * true from {@link #shouldStop}.
     */
    public interface Listener extends Stop, Progress {
        /** Takes each result, to judge its failures. */
        void take(JobResult result);

        /** Whether the user has interrupted the sweep. False if the sweep has ended because of a failure. */
        default boolean interrupted() {
            return false;
        }
    }

    /** Shows the number of runs, and passes each result on. */
    private static final class RunProgress implements Consumer<JobResult> {
        private final LitmusResults results;
        private final Listener listener;

        /** The number of runs that the sweep will have made at its end; 0 while that is unknown. */
        private long planned;

        RunProgress(LitmusResults results, Listener listener) {
            this.results = results;
            this.listener = listener;
        }

        @Override
        public void accept(JobResult result) {
            listener.take(result);
            boolean stopRequested = listener.shouldStop();
            if (!stopRequested) {
                show();
            }
        }

        void show() {
            long done = results.runs();
            String runs = done < planned
                    ? String.format(Locale.ROOT, "%,d of %s", done, Phrases.count(planned, "run"))
                    : Phrases.count(done, "run");
            listener.at(runs, done, planned);
        }
    }

    /** Captures the major and minor version of a kernel release, such as 6.12 of 6.12.5-arm64. */
    private static final String MAJOR_AND_MINOR = "^(\\d+\\.\\d+).*";

    /** Runs single programs on this kernel, to confirm a difference from another kernel. */
    private final Runner runner;
    /** The kernel's major and minor version, such as 6.12. */
    private final String release;

    private final Engine engine;
    private final Listener listener;
    private final LitmusResults results = new LitmusResults();
    private final RunProgress progress;
    /** Plans the jobs, and adds their outcomes to {@link #results}. */
    private final LitmusSource source;
    /** The cases whose differences from the base, the kernel without the patch, are only noise. */
    private final Set<Litmus.Case> noisyCases = new HashSet<>();

    private List<Litmus.Case> cases = List.of();

    /** The sentence of the report that says which delays were tried. Each finished phase replaces it. */
    private String delaysDescription = "no sweep finished";

    /** How many likely delays the budget has left out. */
    private long delaysLeftOut;

    /**
     * Prepares a sweep. Nothing runs before {@link #run}.
     *
     * @param runner runs programs on the same kernel as {@code engine}
     * @param checksLeaks whether runs are also checked for leaks of kernel memory
     */
    public Sweep(Runner runner, Capabilities kernel, Engine engine, Listener listener, boolean checksLeaks) {
        this.runner = runner;
        this.release = kernel.release().replaceFirst(MAJOR_AND_MINOR, "$1");
        this.engine = engine;
        this.listener = listener;
        this.progress = new RunProgress(results, listener);
        this.source = new LitmusSource(kernel, results, progress, checksLeaks);
    }

    /**
     * Runs the cases.
     *
     * @param exhaustive whether to try every delay. Otherwise the likely delays have a budget, and the others are
     *     sampled
     * @throws GuestException if QEMU fails
     */
    public void run(List<Litmus.Case> testCases, boolean exhaustive) {
        cases = testCases;
        runCasesAndProfileRaces();
        runLikelyDelays(exhaustive);
        runOtherDelays(exhaustive);
    }

    private void runCasesAndProfileRaces() {
        cases.forEach(source::addCase);
        // A case runs many times if it has delay=* or fail-nth=*. preempted() and injected() are the positions of the
        // calls with these two arguments. If no case has either, the total number of runs is known already.
        boolean eachCaseRunsOnce = cases.stream()
                .allMatch(
                        testCase -> testCase.preempted() == Program.NO_CALL && testCase.injected() == Program.NO_CALL);
        if (eachCaseRunsOnce) {
            progress.planned = cases.size();
        }
        runJobs();
    }

    /** Runs the second phase. The races are profiled by now, so this also computes the total number of runs. */
    private void runLikelyDelays(boolean exhaustive) {
        progress.planned = results.runs();
        for (SweptRace race : source.races()) {
            long likelyWithinBudget = race.likelyDelays(exhaustive).count();
            long likelyInAll = race.points().likelyDelays().count();
            delaysLeftOut += likelyInAll - likelyWithinBudget;
            progress.planned +=
                    likelyWithinBudget + race.otherDelays(exhaustive).count();
            source.addSchedules(race, race.likelyDelays(exhaustive));
        }
        if (runJobs()) {
            delaysDescription = describeLikelyDelays();
        }
    }

    private void runOtherDelays(boolean exhaustive) {
        source.races().forEach(race -> source.addSchedules(race, race.otherDelays(exhaustive)));
        if (runJobs()) {
            delaysDescription = describeAllDelays(exhaustive);
        }
    }

    /** Runs the planned jobs, and the jobs that their results add. Returns whether all have run. */
    private boolean runJobs() {
        if (isStopRequested()) {
            return false;
        }
        progress.show();
        untilInterrupted(() -> Scheduler.runAll(source, engine, listener));
        return !isStopRequested();
    }

    private boolean isStopRequested() {
        return listener.shouldStop();
    }

    /**
     * Runs some work, and ignores a failure of QEMU after an interrupt. Ctrl-C in a terminal kills QEMU too, and the
     * outcomes so far must still reach the report.
     */
    private void untilInterrupted(Runnable work) {
        try {
            work.run();
        } catch (GuestException e) {
            if (!listener.interrupted()) {
                throw e;
            }
        }
    }

    /** Whether the budget has left out some of the delays that hit shared accesses and unlocks. */
    public boolean exceedsBudget() {
        return delaysLeftOut > 0;
    }

    /** Returns the {@link #delaysDescription} after the second phase. */
    private String describeLikelyDelays() {
        if (exceedsBudget()) {
            return "the budget left out " + Phrases.count(delaysLeftOut, "schedule") + " at shared accesses or unlocks";
        }
        // points() is a race's profile. The profile is complete if it lists every shared access of the call.
        if (source.races().stream().allMatch(race -> race.points().complete())) {
            return "swept every shared access";
        }
        boolean cannotRecordAccesses = runner.image().recording() == null;
        return cannotRecordAccesses
                ? "swept the unlocks; shared accesses need --tree"
                : "swept only some shared accesses, since a call sleeps or makes too many";
    }

    /** Returns the {@link #delaysDescription} after the third phase. */
    private String describeAllDelays(boolean exhaustive) {
        if (exhaustive || source.races().stream().allMatch(SweptRace::sampleHasEveryInstruction)) {
            return "swept every instruction";
        }
        // The end of a race's profile is the number of instructions within which its call has returned.
        long instructions =
                source.races().stream().mapToLong(race -> race.points().end()).sum();
        return describeLikelyDelays() + "; sampled the " + Phrases.count(instructions, "instruction")
                + ", which --exhaustive sweeps";
    }

    /**
     * Searches for the outcomes that another kernel's sweep has seen and this sweep has not. This sweep may only have
     * missed the right delay, so it tries all delays near the delay at which the other kernel had the outcome.
     *
     * @throws GuestException if QEMU fails
     */
    public void lookFor(Sweep other) {
        for (SweptRace race : source.races()) {
            // The tally of an outcome describes the first run that had it. A case may have several races, called
            // variants, which differ in the roles of the calls and the number of CPUs.
            other.runsOf(race.testCase()).tallies().forEach((outcome, tally) -> {
                boolean isFromSameRace = tally.variant().equals(race.variant());
                if (isFromSameRace && !runsOf(race.testCase()).has(outcome)) {
                    sweepAround(race, tally.delay());
                }
            });
        }
    }

    /** Runs a race with each delay within {@link #SEARCH_RADIUS} of the given one. */
    private void sweepAround(SweptRace race, int delay) {
        int first = Math.max(0, delay - SEARCH_RADIUS);
        int end = Math.min(Arg.DELAY.max(), delay + SEARCH_RADIUS);
        progress.planned += end - first;
        source.addSchedules(race, IntStream.range(first, end));
        runJobs();
    }

    /**
     * Finds the cases whose outcomes differ from those of the unpatched kernel only by noise. The report's table does
     * not compare these cases.
     *
     * @throws GuestException if QEMU fails
     */
    public void confirmAgainst(Sweep base) {
        untilInterrupted(() -> findNoisyCases(base));
    }

    private void findNoisyCases(Sweep base) {
        for (Litmus.Case testCase : cases) {
            // The behaviours are the distinct outcomes, without measurements such as costs and counters.
            List<Answer> ours = runsOf(testCase).behaviours();
            List<Answer> theirs = base.runsOf(testCase).behaviours();
            // A case with a fixed delay or fail-nth is not comparable: the number hits another place in each build.
            boolean comparable = testCase.comparable() && isComplete(testCase) && base.isComplete(testCase);
            if (comparable && !Set.copyOf(ours).equals(Set.copyOf(theirs))) {
                listener.at("confirming differences", /* steps= */ 0, /* max= */ 0);
                // The difference is noise if it lies only in values that vary between runs on the same kernel.
                boolean isNoise = new UnsteadyFacts(testCase, runner, base.runner).explain(ours, theirs, listener);
                if (isNoise) {
                    noisyCases.add(testCase);
                }
            }
        }
    }

    /** Whether {@link #confirmAgainst} has put the differences of a case down to noise. */
    @Override
    public boolean isNoisy(Litmus.Case testCase) {
        return noisyCases.contains(testCase);
    }

    @Override
    public boolean isComplete(Litmus.Case testCase) {
        return !runsOf(testCase).isIncomplete() && !isStopRequested();
    }

    @Override
    public CaseRuns runsOf(Litmus.Case testCase) {
        return results.of(testCase);
    }

    /**
     * Describes the first run that had an outcome, by listing its calls that race, have an injected failure, or are
     * killed. Returns the empty string if no run had the outcome.
     */
    @Override
    public String describeRun(Litmus.Case testCase, Answer outcome) {
        CaseRuns.Tally first = runsOf(testCase).tallies().get(outcome);
        if (first == null) {
            return "";
        }
        // A run's program may add or reorder calls. numbers() gives the position of each of the case's calls in that
        // program, counted from 1.
        return first.variant().numbers().stream()
                .map(number -> first.program().calls().get(number - 1))
                .filter(call -> call.has(Arg.FAIL_NTH) || call.has(Arg.RACE) || call.has(Arg.KILL))
                .map(Call::toString)
                .collect(Collectors.joining("; "));
    }

    @Override
    public List<String> releases() {
        return List.of(release);
    }

    /** Whether a run has relied on an exemption, which is a permitted exception to the rules for TLB maintenance. */
    @Override
    public boolean needs(Exemption exemption) {
        return results.statistics().get(CounterGroup.EXEMPTION, Output.lower(exemption)) > 0;
    }

    public LitmusResults results() {
        return results;
    }

    /** Whether a case asks for an injected failure. */
    public boolean injects() {
        return cases.stream().anyMatch(testCase -> testCase.program().uses(Arg.FAIL_NTH));
    }

    /** Describes the runs that were made and left out, one statement per line. */
    public List<String> extent() {
        Statistics statistics = results.statistics();
        List<String> lines = new ArrayList<>();
        if (statistics.get(Counter.SCHEDULES) > 0) {
            lines.add(String.format(
                    Locale.ROOT,
                    "%s, %,d on two CPUs; the calls overlapped in %,d",
                    Phrases.count(statistics.get(Counter.SCHEDULES), "schedule"),
                    statistics.get(Counter.ON_TWO_CPUS),
                    statistics.get(Counter.OVERLAPPED)));
        }
        if (!source.races().isEmpty()) {
            lines.add(delaysDescription);
        } else if (results.neverOverlapped()) {
            lines.add("to make them overlap, put delay=* next to race=");
        }
        if (injects()) {
            lines.add(Phrases.count(statistics.get(Counter.INJECTED), "injected failure"));
        }
        lines.add(Phrases.count(statistics.get(Counter.CHECKED_FOR_LEAKS), "run") + " checked for leaks");
        // Add notes on runs without an outcome, on results that did not come from one ordinary system call ("detours"),
        // and on runs that were left out.
        lines.addAll(results.withoutOutcome());
        lines.addAll(results.detours());
        lines.addAll(source.notes());
        lines.addAll(unknownFacts());
        return lines;
    }

    /**
     * Returns a line for each <em>fact</em> that the kernel has not reported. A fact is a value that the test asks to
     * see.
     */
    public Set<String> unknownFacts() {
        Set<String> lines = new LinkedHashSet<>();
        for (Litmus.Case testCase : cases) {
            for (Fact fact : testCase.writtenFacts()) {
                if (fact.isUnknownIn(runsOf(testCase).outcomes())) {
                    lines.add("the kernel reports no " + fact.name());
                }
            }
        }
        return lines;
    }
}
