package dev.pagetwin.checker.linux.search.litmus;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.search.Engine;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.Scheduler;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Makes the runs of a {@link Sweep} in three phases: the plain cases and the profiles of races; the likely delays,
 * within a budget; and a sample of the other delays.
 */
final class SweepPhases {
    /** In instructions. */
    private static final int SEARCH_RADIUS = 300;

    private final Runner runner;
    private final Engine engine;
    private final Sweep.Listener listener;
    private final LitmusResults results;
    private final SweepProgress progress;

    private final LitmusSource source;

    private String sentenceOnTriedDelays = "no sweep finished";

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

    /** With {@code exhaustive}, every delay is tried: there is no budget and no sampling. */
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

    private static boolean runsOnce(Litmus.Case testCase) {
        boolean hasDelayStar = testCase.sweptDelayCall() != Program.NO_CALL;
        boolean hasFailNthStar = testCase.sweptFailureCall() != Program.NO_CALL;
        return !hasDelayStar && !hasFailNthStar;
    }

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

    void runDelaysAround(SweptRace race, int delay) {
        int first = Math.max(0, delay - SEARCH_RADIUS);
        int end = Math.min(Arg.DELAY.max(), delay + SEARCH_RADIUS);
        progress.addPlannedRuns(end - first);
        source.addSchedules(race, IntStream.range(first, end));
        runJobs();
    }

    /** Returns whether all jobs have run, including those that their results add. */
    private boolean runJobs() {
        if (listener.shouldStop()) {
            return false;
        }
        progress.show();
        runToleratingInterrupt(() -> Scheduler.runAll(source, engine, listener));
        return !listener.shouldStop();
    }

    /** Ctrl-C in a terminal kills QEMU too, and the outcomes so far must still reach the report. */
    void runToleratingInterrupt(Runnable work) {
        try {
            work.run();
        } catch (GuestException e) {
            if (!listener.interrupted()) {
                throw e;
            }
        }
    }

    private String describeLikelyDelays() {
        if (exceedsBudget()) {
            return "the budget left out " + Phrases.count(delaysLeftOut, "schedule") + " at shared accesses or unlocks";
        }
        boolean knowsAllSharedAccesses =
                source.races().stream().allMatch(race -> race.points().complete());
        if (knowsAllSharedAccesses) {
            return "swept every shared access";
        }
        // Recording a footprint needs a kernel built from a source tree.
        boolean cannotRecordAccesses = runner.image().withFootprints() == null;
        return cannotRecordAccesses
                ? "swept the unlocks; shared accesses need --tree"
                : "swept only some shared accesses, since a call sleeps or makes too many";
    }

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

    boolean exceedsBudget() {
        return delaysLeftOut > 0;
    }

    String delaysDescription() {
        return sentenceOnTriedDelays;
    }

    /** The races with {@code delay=*}, once the first phase has run. */
    List<SweptRace> races() {
        return source.races();
    }

    Set<String> notes() {
        return source.notes();
    }

    /** Passes each result of a sweep to its listener, and then shows the number of runs, such as "120 of 500 runs". */
    private static final class SweepProgress implements Consumer<JobResult> {
        private final LitmusResults results;
        private final Sweep.Listener listener;

        /** The number of runs that the sweep will have made at its end; 0 while that is unknown. */
        private long plannedRuns;

        SweepProgress(LitmusResults results, Sweep.Listener listener) {
            this.results = results;
            this.listener = listener;
        }

        void setPlannedRuns(long runs) {
            plannedRuns = runs;
        }

        void addPlannedRuns(long runs) {
            plannedRuns += runs;
        }

        @Override
        public void accept(JobResult result) {
            listener.take(result);
            if (!listener.shouldStop()) {
                show();
            }
        }

        void show() {
            long done = results.runs();
            String runs = done < plannedRuns
                    ? String.format(Locale.ROOT, "%,d of %s", done, Phrases.count(plannedRuns, "run"))
                    : Phrases.count(done, "run");
            listener.at(runs, done, plannedRuns);
        }
    }
}
