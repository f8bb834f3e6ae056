package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.CounterGroup;
import dev.pagetwin.checker.linux.search.JobResult.PassedRace;
import dev.pagetwin.checker.linux.search.Patch;
import dev.pagetwin.checker.linux.search.Profile;
import dev.pagetwin.checker.linux.search.Reach;
import dev.pagetwin.checker.linux.search.SearchBudget;
import dev.pagetwin.checker.linux.search.Worker;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.linux.search.state.Race;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Runs races, and records their failures, counters and coverage. A <em>schedule</em> is a race with its timing set. */
record RaceRunner(Worker worker, State state, Dice dice) {
    static final int JOB_STEPS = 2 * SearchBudget.STEPS_PER_JOB;

    /** Reclaim needs several passes before it takes a page that was just written. */
    private static final int RECLAIM_MICROSECONDS = 800;

    /**
     * Cuts each thread's access to a granule of its own, because the specification can judge a racing access only if it
     * is a single instruction.
     */
    static Call adaptToThread(Call call, int thread) {
        if (call.type() == CallType.RECLAIM) {
            return call.with(Arg.WAIT, RECLAIM_MICROSECONDS);
        }
        if (!call.type().isMemoryAccess()) {
            return call;
        }
        return call.withType(call.type() == CallType.READ ? CallType.LOAD : call.type())
                .with(Arg.LEN, 1)
                .with(Arg.GRANULES, 1)
                .with(Arg.GRANULE, thread);
    }

    /** Returns whether the race has passed. */
    boolean runRandomSchedule(Race race) {
        // An interrupt arrives this many instructions late, so it is requested earlier.
        int latency = worker.interruptLatency(race.cpus());
        Profile firstProfile = worker.profile(race.prefix(), race.calls().get(0));
        int delay = firstProfile == null ? 0 : firstProfile.draw(dice) - latency;
        // When the first call resumes; 0 means never.
        int resume = 0;
        if (race.cpus() == 1 && dice.oneIn(3)) {
            Profile secondProfile = worker.profile(race.prefix(), race.calls().get(1));
            if (secondProfile != null && (secondProfile.runsPatch() || dice.oneIn(4))) {
                resume = Math.max(1, secondProfile.draw(dice) - latency);
            }
        }
        return run(race.withTiming(delay, resume), firstProfile);
    }

    /** Returns whether it has passed. {@code firstProfile} is null if the first call alone did not run to its end. */
    boolean run(Race race, @Nullable Profile firstProfile) {
        Outcome outcome = worker.tested().run(race.prefix(), race.program());
        worker.reportFailures(/* earlier= */ List.of(), outcome, /* theirs= */ null);
        worker.count(Counter.SCHEDULES, 1);
        worker.count(CounterGroup.RACING, race.calls().get(1).type().text(), 1);
        if (race.cpus() > 1) {
            worker.count(Counter.ON_TWO_CPUS, 1);
        }
        Trace.Completion first = outcome.trace().completion(race.firstCallNumber());
        Trace.Completion second = outcome.trace().completion(race.firstCallNumber() + 1);
        // The guest pauses once a program has run to its end without a failure.
        if (outcome.isPaused() && first != null && second != null && firstProfile != null) {
            countOverlap(race, first, second);
            addSchedule(race, outcome, firstProfile);
        }
        return outcome.failure() == null;
    }

    private void countOverlap(Race race, Trace.Completion first, Trace.Completion second) {
        if (first.wasRunningAtStartOf(second)) {
            worker.count(Counter.OVERLAPPED, 1);
            if (race.calls().get(1).has(Arg.RESUME) && first.end() < second.end()) {
                worker.count(Counter.PREEMPTED_TWICE, 1);
            }
        }
    }

    private void addSchedule(Race race, Outcome outcome, Profile firstProfile) {
        int last = race.firstCallNumber() + race.calls().size() - 1;
        Patch patch = worker.kernels().patch();
        Code code = outcome.trace().coverageOfCalls(race.firstCallNumber(), last);
        Reach reach = Reach.of(patch, code, outcome.trace().branchesOfCalls(race.firstCallNumber(), last));
        Code relevant = worker.kernels().hasChangedCode() ? code.within(patch.functions()) : code;
        worker.result().schedules().add(new PassedRace(state, race, reach, relevant, firstProfile.length()));
    }
}
