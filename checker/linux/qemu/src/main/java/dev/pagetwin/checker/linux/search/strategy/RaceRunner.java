package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.CounterGroup;
import dev.pagetwin.checker.linux.search.JobResult.Schedule;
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

/**
 * Runs races in one state, and adds their failures, counters and coverage to the result of a job. A <em>schedule</em>
 * is a {@link Race} with its timing set.
 */
record RaceRunner(Worker worker, State state, Dice dice) {
    /** A job of races starts no further schedule after this many steps. */
    static final int JOB_STEPS = 2 * SearchBudget.STEPS_PER_JOB;

    /** Reclaim needs several passes before it takes a page that was just written. */
    private static final int RECLAIM_MICROSECONDS = 800;

    /**
     * Adapts a call to thread 0 or 1 of a race. The specification can order only accesses that are a single
     * instruction. So an access is cut to one granule, the 16 bytes that share a tag, and the two threads get different
     * granules.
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

    /**
     * Runs a race with its first call interrupted at a random moment. On one CPU, the second call is sometimes
     * interrupted too. Returns whether the race has passed.
     */
    boolean runRandomSchedule(Race race) {
        // An interrupt arrives this many instructions later than requested, so it is subtracted from each moment.
        int latency = worker.interruptLatency(race.cpus());
        Profile first = worker.profile(race.path(), race.calls().get(0));
        int delay = first == null ? 0 : first.draw(dice) - latency;
        // The moment at which the second call is interrupted; 0 means that it is not.
        int resume = 0;
        if (race.cpus() == 1 && dice.oneIn(3)) {
            Profile second = worker.profile(race.path(), race.calls().get(1));
            if (second != null && (second.runsPatch() || dice.oneIn(4))) {
                resume = Math.max(1, second.draw(dice) - latency);
            }
        }
        return run(race.withTiming(delay, resume), first);
    }

    /**
     * Runs one schedule, and returns whether it has passed.
     *
     * @param interrupted the timing of the first call when it runs alone, or null if the call does not return then
     */
    boolean run(Race race, @Nullable Profile interrupted) {
        Outcome outcome = worker.tested().run(race.path(), race.program());
        worker.reportFailures(/* earlier= */ List.of(), outcome, /* theirs= */ null);
        worker.count(Counter.SCHEDULES, 1);
        worker.count(CounterGroup.RACING, race.calls().get(1).type().text(), 1);
        if (race.cpus() > 1) {
            worker.count(Counter.ON_TWO_CPUS, 1);
        }
        Trace.Completion first = outcome.trace().completion(race.firstCallNumber());
        Trace.Completion second = outcome.trace().completion(race.firstCallNumber() + 1);
        // "Paused" means that the program has run to its end.
        if (outcome.isPaused() && first != null && second != null && interrupted != null) {
            countOverlap(race, first, second);
            addSchedule(race, outcome, interrupted);
        }
        return outcome.failure() == null;
    }

    private void countOverlap(Race race, Trace.Completion first, Trace.Completion second) {
        if (first.overlaps(second)) {
            worker.count(Counter.OVERLAPPED, 1);
            if (race.calls().get(1).has(Arg.RESUME) && first.end() < second.end()) {
                worker.count(Counter.PREEMPTED_TWICE, 1);
            }
        }
    }

    private void addSchedule(Race race, Outcome outcome, Profile interrupted) {
        int last = race.firstCallNumber() + race.calls().size() - 1;
        Patch patch = worker.kernels().patch();
        Code code = outcome.trace().code(race.firstCallNumber(), last);
        Reach reach = Reach.of(patch, code, outcome.trace().branches(race.firstCallNumber(), last));
        Code relevant = worker.kernels().hasChangedCode() ? code.within(patch.functions()) : code;
        worker.result().schedules().add(new Schedule(state, race, reach, relevant, interrupted.length()));
    }
}
