package dev.pagetwin.checker.linux.search.litmus;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.search.Engine;
import dev.pagetwin.checker.linux.search.Scheduler;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Chooses and runs the programs of a {@link Sweep}. A race with {@code delay=*} runs many times, and each time its call
 * is preempted after another number of instructions, the <em>delay</em>. {@link #run} has three phases:
 *
 * <ol>
 *   <li>Run the cases that have no such race. For each race, find where its call can be preempted.
 *   <li>Run each race with the delays most likely to show a bug. These preempt the call where it accesses shared kernel
 *       memory or releases a lock.
 *   <li>Run each race with the other delays, or with a sample of them.
 * </ol>
 */
final class SweepPhases {
    /** How many instructions before and after a delay {@link #runDelaysAround} tries. */
    private static final int SEARCH_RADIUS = 300;

    private final Runner runner;
    private final Engine engine;
    private final Sweep.Listener listener;
    private final LitmusResults results;
    private final SweepProgress progress;

    /** Plans the jobs, and adds their outcomes to {@link #results}. */
    private final LitmusSource source;

    /** The sentence of the report that says which delays were tried. Each finished phase replaces it. */
    private String delaysDescription = "no sweep finished";

    /** How many likely delays the budget has left out. */
    private long delaysLeftOut;

    SweepPhases(
            Runner runner,
            Capabilities kernel,
            Engine engine,
            Sweep.Listener listener,
            LitmusResults results,
            boolean checksLeaks) {
        this.runner = runner;
        this.engine = engine;
        this.listener = listener;
        this.results = results;
        this.progress = new SweepProgress(results, listener);
        this.source = new LitmusSource(kernel, results, progress, checksLeaks);
    }

    /** Runs the three phases. With {@code exhaustive}, every delay is tried. */
    void run(List<Litmus.Case> cases, boolean exhaustive) {
        runCasesAndProfileRaces(cases);
        runLikelyDelays(exhaustive);
        runOtherDelays(exhaustive);
    }

    private void runCasesAndProfileRaces(List<Litmus.Case> cases) {
        cases.forEach(source::addCase);
        // If no case has delay=* or fail-nth=*, the total number of runs is known already.
        boolean eachCaseRunsOnce = cases.stream()
                .allMatch(testCase ->
                        testCase.sweptDelayCall() == Program.NO_CALL && testCase.sweptFailureCall() == Program.NO_CALL);
        if (eachCaseRunsOnce) {
            progress.setPlannedRuns(cases.size());
        }
        runJobs();
    }

    /** Runs the second phase. The races are profiled by now, so this also computes the total number of runs. */
    private void runLikelyDelays(boolean exhaustive) {
        progress.setPlannedRuns(results.runs());
        for (SweptRace race : source.races()) {
            long likelyWithinBudget = race.likelyDelays(exhaustive).count();
            long likelyInAll = race.points().likelyDelays().count();
            delaysLeftOut += likelyInAll - likelyWithinBudget;
            progress.addPlannedRuns(
                    likelyWithinBudget + race.otherDelays(exhaustive).count());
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

    /** Runs a race with each delay within {@link #SEARCH_RADIUS} of the given one. */
    void runDelaysAround(SweptRace race, int delay) {
        int first = Math.max(0, delay - SEARCH_RADIUS);
        int end = Math.min(Arg.DELAY.max(), delay + SEARCH_RADIUS);
        progress.addPlannedRuns(end - first);
        source.addSchedules(race, IntStream.range(first, end));
        runJobs();
    }

    /** Runs the planned jobs, and the jobs that their results add. Returns whether all have run. */
    private boolean runJobs() {
        if (listener.shouldStop()) {
            return false;
        }
        progress.show();
        runToleratingInterrupt(() -> Scheduler.runAll(source, engine, listener));
        return !listener.shouldStop();
    }

    /**
     * Runs some work, and ignores a failure of QEMU after an interrupt. Ctrl-C in a terminal kills QEMU too, and the
     * outcomes so far must still reach the report.
     */
    void runToleratingInterrupt(Runnable work) {
        try {
            work.run();
        } catch (GuestException e) {
            if (!listener.interrupted()) {
                throw e;
            }
        }
    }

    /** Returns the {@link #delaysDescription} after the second phase. */
    private String describeLikelyDelays() {
        if (exceedsBudget()) {
            return "the budget left out " + Phrases.count(delaysLeftOut, "schedule") + " at shared accesses or unlocks";
        }
        if (source.races().stream().allMatch(race -> race.points().complete())) {
            return "swept every shared access";
        }
        boolean cannotRecordAccesses = runner.image().recordingFootprints() == null;
        return cannotRecordAccesses
                ? "swept the unlocks; shared accesses need --tree"
                : "swept only some shared accesses, since a call sleeps or makes too many";
    }

    /** Returns the {@link #delaysDescription} after the third phase. */
    private String describeAllDelays(boolean exhaustive) {
        if (exhaustive || source.races().stream().allMatch(SweptRace::sampleHasEveryInstruction)) {
            return "swept every instruction";
        }
        // Add up how many instructions the racing calls take.
        long instructions =
                source.races().stream().mapToLong(race -> race.points().end()).sum();
        return describeLikelyDelays() + "; sampled the " + Phrases.count(instructions, "instruction")
                + ", which --exhaustive sweeps";
    }

    /** Whether the budget has left out some of the likely delays. */
    boolean exceedsBudget() {
        return delaysLeftOut > 0;
    }

    String delaysDescription() {
        return delaysDescription;
    }

    /** The races with {@code delay=*}, once the first phase has run. */
    List<SweptRace> races() {
        return source.races();
    }

    /** Notes on the runs that were left out or are not judged. */
    Set<String> notes() {
        return source.notes();
    }
}
