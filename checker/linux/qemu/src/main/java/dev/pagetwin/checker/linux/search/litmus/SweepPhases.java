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
 * Chooses and runs the programs of a litmus test, for a {@link Sweep}. The test has several cases, each a short
 * program. A case may have a race, in which one call is preempted after some number of instructions, the
 * <em>delay</em>. With {@code delay=*}, the race runs with many different delays. {@link #run} has three phases:
 *
 * <ol>
 *   <li>Run the cases without {@code delay=*}. Profile each race that has it, to find where its call can be preempted.
 *   <li>Run each race with its <em>likely</em> delays, which are the most likely to show a bug. They preempt the call
 *       where it accesses shared kernel memory or releases a lock. A budget limits how many of them are tried.
 *   <li>Run each race with a sample of the other delays.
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

    /** Turns cases and delays into jobs, each a batch of runs. Adds the results of the jobs to {@link #results}. */
    private final LitmusSource source;

    /** The sentence of the report that says which delays were tried. Phases 2 and 3 replace it when they finish. */
    private String sentenceOnTriedDelays = "no sweep finished";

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

    /** Runs the three phases. With {@code exhaustive}, every delay is tried: there is no budget and no sampling. */
    void run(List<Litmus.Case> cases, boolean exhaustive) {
        runCasesAndProfileRaces(cases);
        runLikelyDelays(exhaustive);
        runOtherDelays(exhaustive);
    }

    private void runCasesAndProfileRaces(List<Litmus.Case> cases) {
        cases.forEach(source::addCase);
        boolean totalIsKnown = cases.stream().allMatch(SweepPhases::runsOnce);
        if (totalIsKnown) {
            progress.setPlannedRuns(cases.size());
        }
        runJobs();
    }

    /** A case runs many times only if it tries all delays or fails each allocation in turn. */
    private static boolean runsOnce(Litmus.Case testCase) {
        boolean hasDelayStar = testCase.sweptDelayCall() != Program.NO_CALL;
        boolean hasFailNthStar = testCase.sweptFailureCall() != Program.NO_CALL;
        return !hasDelayStar && !hasFailNthStar;
    }

    /** Runs the second phase. Also tells the progress display how many runs all three phases will have made. */
    private void runLikelyDelays(boolean exhaustive) {
        // Start with the runs of the first phase.
        progress.setPlannedRuns(results.runs());
        for (SweptRace race : source.races()) {
            long likelyWithinBudget = race.likelyDelays(exhaustive).count();
            long likelyInAll = race.points().likelyDelays().count();
            delaysLeftOut += likelyInAll - likelyWithinBudget;
            progress.addPlannedRuns(
                    likelyWithinBudget + race.otherDelays(exhaustive).count());
            source.addSchedules(race, race.likelyDelays(exhaustive));
        }
        boolean finished = runJobs();
        if (finished) {
            sentenceOnTriedDelays = describeLikelyDelays();
        }
    }

    private void runOtherDelays(boolean exhaustive) {
        source.races().forEach(race -> source.addSchedules(race, race.otherDelays(exhaustive)));
        boolean finished = runJobs();
        if (finished) {
            sentenceOnTriedDelays = describeAllDelays(exhaustive);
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

    /** Says which delays the second phase has tried. The report calls a run with one delay a "schedule". */
    private String describeLikelyDelays() {
        if (exceedsBudget()) {
            return "the budget left out " + Phrases.count(delaysLeftOut, "schedule") + " at shared accesses or unlocks";
        }
        boolean knowsAllSharedAccesses =
                source.races().stream().allMatch(race -> race.points().complete());
        if (knowsAllSharedAccesses) {
            return "swept every shared access";
        }
        // A footprint is the memory that a call accesses. Recording it needs a kernel built from a source tree.
        boolean cannotRecordAccesses = runner.image().withFootprints() == null;
        return cannotRecordAccesses
                ? "swept the unlocks; shared accesses need --tree"
                : "swept only some shared accesses, since a call sleeps or makes too many";
    }

    /** Says which delays the second and third phases have tried. */
    private String describeAllDelays(boolean exhaustive) {
        if (exhaustive || source.races().stream().allMatch(SweptRace::sampleHasEveryInstruction)) {
            return "swept every instruction";
        }
        // The last delay of a race is about the length of its call, in instructions.
        long instructions =
                source.races().stream().mapToLong(race -> race.points().end()).sum();
        return describeLikelyDelays() + "; sampled the " + Phrases.count(instructions, "instruction")
                + ", which --exhaustive sweeps";
    }

    /** Whether the budget has left out some of the likely delays. */
    boolean exceedsBudget() {
        return delaysLeftOut > 0;
    }

    /** The sentence of the report that says which delays were tried. */
    String delaysDescription() {
        return sentenceOnTriedDelays;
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
