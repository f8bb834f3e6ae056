package dev.pagetwin.checker.linux.compare;

import dev.pagetwin.checker.linux.calls.CallRow;
import dev.pagetwin.checker.linux.calls.CallTable;
import dev.pagetwin.checker.linux.observe.Behaviour;
import dev.pagetwin.checker.linux.observe.Observable;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.Profile;
import dev.pagetwin.checker.linux.search.SearchBudget;
import dev.pagetwin.checker.linux.search.Subject;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.Worker;
import dev.pagetwin.checker.linux.state.Race;
import dev.pagetwin.checker.linux.state.State;
import dev.pagetwin.checker.linux.triage.Disturbance;
import dev.pagetwin.checker.linux.vm.Footprint;
import dev.pagetwin.checker.linux.vm.Trace;
import dev.pagetwin.checker.linux.vm.Vm;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Compares what a race leaves behind with the base. The two kernels have different timing, so a value is a behaviour
 * change only if the base does not show it, wherever either call is preempted.
 */
public record RaceComparison(State from, Race race) implements Job {
    /** In steps. A comparison that needs more is left undecided. */
    private static final int LIMIT = 40 * SearchBudget.JOB;

    /** How far around its own delay a race in a flush is tried on the base, and in what steps, in instructions. */
    private static final int NEAR = 2000, STEP = 100;

    /** The first call has ended by then. */
    private static final int NO_PREEMPTION = Arg.DELAY.max();

    /**
     * It needs one preemption on one CPU, or a stop in a flush, which is the same place in both kernels.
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
        Map<Observable, String> theirs = run(worker, base, race);
        Map<Observable, String> unseen = new LinkedHashMap<>(run(worker, worker.tested(), race));
        unseen.entrySet().removeAll(theirs.entrySet());
        // A patch that makes the second call sleep lets the first go on. On the base that takes the other order.
        List<Race> roles = Stream.concat(Stream.of(race), Stream.ofNullable(race.swapped()))
                .toList();
        boolean decided = !theirs.isEmpty();
        for (Race role : roles) {
            // What the calls leave one after the other needs no race.
            decided = decided
                    && drop(unseen, worker, worker.tested(), role, IntStream.of(NO_PREEMPTION))
                    && drop(unseen, worker, base, role, IntStream.of(NO_PREEMPTION, 0));
        }
        if (race.cpus() > 1) {
            decided = decided
                    && dropIncidental(unseen, worker, base)
                    && (unseen.isEmpty() || sweep(unseen, worker, base, race, false));
        } else {
            for (boolean thorough : List.of(false, true)) {
                for (Race role : roles) {
                    decided = decided && (unseen.isEmpty() || sweep(unseen, worker, base, role, thorough));
                }
            }
        }
        worker.count(decided ? Counter.RACES_COMPARED : Counter.RACES_UNDECIDED, 1);
        if (decided && !unseen.isEmpty()) {
            List<Behaviour.Difference> differences = new ArrayList<>();
            unseen.forEach((one, value) ->
                    differences.add(new Behaviour.Difference(one, value, theirs.getOrDefault(one, "0"))));
            worker.result().changedRaces().add(new JobResult.ChangedRace(from, race, differences));
        }
    }

    /** Keeps the values that need the stop in the flush, need no tick, and that no similar schedule gives on the base. */
    private boolean dropIncidental(Map<Observable, String> unseen, Worker worker, Subject base) {
        int delay = race.calls().get(0).get(Arg.DELAY);
        int flush = race.calls().get(1).get(Arg.RESUME_FLUSH);
        boolean decided =
                drop(unseen, worker, worker.tested(), race.inFlush(Arg.RESUME_FLUSH.max()), IntStream.of(delay));
        for (Disturbance disturbance : Disturbance.FEW) {
            Race later = race.later(disturbance.micros());
            decided = decided && drop(unseen, worker, base, later, IntStream.of(delay));
            unseen.entrySet().retainAll((unseen.isEmpty() ? unseen : run(worker, worker.tested(), later)).entrySet());
        }
        return decided
                && drop(unseen, worker, base, race.inFlush(flush - 1), IntStream.of(delay))
                && drop(unseen, worker, base, race.inFlush(flush + 1), IntStream.of(delay))
                && drop(
                        unseen,
                        worker,
                        base,
                        race,
                        IntStream.iterate(
                                Math.max(0, delay - NEAR), time -> time <= delay + NEAR, time -> time + STEP));
    }

    /** Preempts the base after each unlock, or if {@code thorough} at each shared access, which takes another VM. */
    private static boolean sweep(
            Map<Observable, String> unseen, Worker worker, Subject base, Race role, boolean thorough) {
        Vm.Image image = base.runner().image();
        Vm.Image recording = thorough ? image.recording() : null;
        Call first = role.calls().get(0);
        Profile profile;
        try (@Nullable Runner recorder = recording == null ? null : new Runner(recording)) {
            profile =
                    (recorder == null ? base : new Subject(recorder, any -> {})).profile(role.path(), first, any -> {});
        }
        // A load or store that does not enter the kernel has no footprint.
        if (profile == null
                || thorough
                        && !profile.footprint().complete()
                        && !(first.type().access() && profile.points().isEmpty())) {
            return false;
        }
        Set<Integer> sections = new HashSet<>();
        IntStream times = thorough
                ? profile.footprint().touches().stream()
                        .filter(touch -> sections.add(touch.section()))
                        .mapToInt(Footprint.Touch::time)
                : profile.points().stream().mapToInt(Trace.Point::delay);
        int latency = base.latency(Race.onCpus(
                Call.of(CallType.SETUP).with(Arg.SWAP, role.path().setup().get(Arg.SWAP)), role.cpus()));
        return drop(unseen, worker, base, role, times.map(time -> time - latency));
    }

    /** Drops the values that a kernel shows with these delays, the nearest first. Returns whether that was decided. */
    private static boolean drop(
            Map<Observable, String> unseen, Worker worker, Subject subject, Race role, IntStream delays) {
        int own = role.calls().get(0).get(Arg.DELAY);
        for (int delay : delays.boxed()
                .sorted(Comparator.comparingInt(one -> Math.abs(one - own)))
                .toList()) {
            Map<Observable, String> shown =
                    unseen.isEmpty() || worker.spent(LIMIT) ? Map.of() : run(worker, subject, role.at(delay, 0));
            if (shown.isEmpty()) {
                return unseen.isEmpty();
            }
            unseen.entrySet().removeAll(shown.entrySet());
        }
        return true;
    }

    private static Map<Observable, String> run(Worker worker, Subject subject, Race race) {
        Outcome outcome = subject.run(race.path(), race.observed());
        if (subject == worker.tested()) {
            worker.report(List.of(), outcome, null);
        }
        return outcome(race, outcome);
    }
}
