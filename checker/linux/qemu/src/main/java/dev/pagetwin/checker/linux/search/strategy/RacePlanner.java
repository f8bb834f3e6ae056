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

/** What all sources of race jobs share: the choice of partners, and the queue of leak checks. */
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

    Source leakChecks() {
        return leakChecks.source();
    }

    boolean mayUseTwoCpus() {
        return finishedJobs >= JOBS_ON_ONE_CPU && corpus.kernels().features().has(Feature.TWO_CPUS);
    }

    static boolean mayRace(Transition transition) {
        return transition.hasCall() && !transition.call().has(Arg.ERROR) && RacePartners.mayRace(transition.move());
    }

    List<Move> partners(Source source, Transition transition, State state) {
        return racePartners.choose(source, transition, state);
    }

    void learn(JobResult result) {
        finishedJobs++;
        leakChecks.queueChecksFor(
                groupByRace(result).stream().flatMap(List::stream).toList());
    }

    /** An estimate: one schedule for each point, an instruction at which the first call can be interrupted. */
    static long possibleSchedules(JobResult result) {
        return groupByRace(result).stream()
                .mapToLong(schedules -> schedules.get(0).points())
                .sum();
    }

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
