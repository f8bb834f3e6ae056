package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.guest.calls.CallRow;
import dev.pagetwin.checker.linux.guest.calls.CallTable;
import dev.pagetwin.checker.linux.guest.observe.Behaviour;
import dev.pagetwin.checker.linux.guest.observe.Observable;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.Subject;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.Worker;
import dev.pagetwin.checker.linux.search.state.Race;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.litmus.syscall.Arg;
import java.util.List;
import java.util.Map;

/**
 * Compares what a race leaves behind with the base. The two kernels have different timing, so a value is a behaviour
 * change only if the base does not show it, wherever either call is preempted.
 */
public record RaceComparison(State from, Race race) implements Job {

    /**
     * Whether a race can be compared. It needs one preemption on one CPU, or a stop in a flush, which is the same place in both kernels.
     * What a call that works against the clock leaves depends on the kernel's speed.
     */
    public static boolean applies(State from, Race race) {
        return race.calls().size() == 2
                && (race.cpus() == 1 || race.calls().get(1).has(Arg.RESUME_FLUSH))
                && !race.path().uses(Arg.LIMIT)
                && Transition.comparable(from.moves())
                && race.calls().stream()
                        .noneMatch(call -> call.has(Arg.RESUME)
                                || call.type().takes(Arg.WAIT)
                                || CallTable.row(call.type()).has(CallRow.Flag.NOT_COMPARED));
    }

    /** The page states and the holes of the file. Empty if the program has not got that far. */
    public static Map<Observable, String> outcome(Race race, Outcome outcome) {
        return outcome.paused()
                ? Behaviour.of(race.observed(), outcome.trace(), race.first(), Map.of())
                        .afterRace()
                : Map.of();
    }

    @Override
    public void run(Worker worker) {
        Subject base = worker.base();
        if (base == null) {
            return;
        }
        List<Behaviour.Difference> differences = new RaceReruns(race, worker, base).differences();
        worker.count(differences == null ? Counter.RACES_UNDECIDED : Counter.RACES_COMPARED, 1);
        if (differences != null && !differences.isEmpty()) {
            worker.result().changedRaces().add(new JobResult.ChangedRace(from, race, differences));
        }
    }
}
