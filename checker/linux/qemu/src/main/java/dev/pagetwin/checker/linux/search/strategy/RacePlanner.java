package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.JobResult.PassedRace;
import dev.pagetwin.checker.linux.search.Source;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Holds what all {@link Source}s of race jobs share. A race runs two calls at once, and one of them is a call that the
 * search has already tested on its own. That earlier test is a {@link Transition}.
 *
 * <ul>
 *   <li>To plan a job, a source asks for {@link #partners}, the calls to race against.
 *   <li>When the job has finished, the source passes its result to {@link #learn}, which queues checks for leaks.
 * </ul>
 */
final class RacePlanner {
    /** The first jobs run on one CPU, so that a bug that is easy to find shows before a second guest has to boot. */
    private static final int JOBS_ON_ONE_CPU = 5;

    private final Corpus corpus;
    private final Dice dice;
    private final RacePartners racePartners;
    private final RaceLeakChecks leakChecks;

    private int finishedJobs;

    RacePlanner(Corpus corpus, Dice dice) {
        this.corpus = corpus;
        this.dice = dice;
        this.racePartners = new RacePartners(corpus, dice);
        this.leakChecks = new RaceLeakChecks(corpus);
    }

    Corpus corpus() {
        return corpus;
    }

    Dice dice() {
        return dice;
    }

    /** Returns the source of the leak checks that {@link #learn} has queued. */
    Source leakChecks() {
        return leakChecks.source();
    }

    /** Whether the search has gone on long enough to boot the guest with two CPUs, and QEMU allows that. */
    boolean mayUseTwoCpus() {
        return finishedJobs >= JOBS_ON_ONE_CPU && corpus.kernels().features().has(Feature.TWO_CPUS);
    }

    /**
     * Whether a transition has a call that is worth racing. A call is ruled out if it is expected to return an error,
     * if it has an injected failure, or if the call table marks its type as rare.
     */
    static boolean mayRace(Transition transition) {
        return transition.hasCall() && !transition.call().has(Arg.ERROR) && RacePartners.mayRace(transition.move());
    }

    /** Chooses a few calls to race against a transition's call in a state; see {@link RacePartners}. */
    List<Move> partners(Source source, Transition transition, State state) {
        return racePartners.choose(source, transition, state);
    }

    /**
     * Takes the result of a race job, which lists its <em>schedules</em>: the runs of its races, each with one timing.
     * Queues leak checks for the schedules that ran new code, or a new combination of code.
     */
    void learn(JobResult result) {
        finishedJobs++;
        leakChecks.queueChecksFor(
                groupByRace(result).stream().flatMap(List::stream).toList());
    }

    /**
     * Estimates how many different schedules exist for the races of a job. A race has one schedule for each
     * <em>point</em>, an instruction at which its first call can be interrupted.
     */
    static long possibleSchedules(JobResult result) {
        return groupByRace(result).stream()
                .mapToLong(schedules -> schedules.get(0).points())
                .sum();
    }

    /** Groups the schedules of a job by their state and their types of call. */
    private static Collection<List<PassedRace>> groupByRace(JobResult result) {
        record CallsInState(State state, List<CallType> types) {}
        Map<CallsInState, List<PassedRace>> byRace = new LinkedHashMap<>();
        for (PassedRace schedule : result.schedules()) {
            List<CallType> types =
                    schedule.race().calls().stream().map(Call::type).toList();
            byRace.computeIfAbsent(new CallsInState(schedule.from(), types), _ -> new ArrayList<>())
                    .add(schedule);
        }
        return byRace.values();
    }
}
