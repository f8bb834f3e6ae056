package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.guest.observe.Behaviour.Difference;
import dev.pagetwin.checker.linux.guest.observe.Observable;
import dev.pagetwin.checker.linux.guest.vm.Footprint;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.guest.vm.Vm;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Disturbance;
import dev.pagetwin.checker.linux.oracle.finding.Noise;
import dev.pagetwin.checker.linux.search.Profile;
import dev.pagetwin.checker.linux.search.SearchBudget;
import dev.pagetwin.checker.linux.search.Subject;
import dev.pagetwin.checker.linux.search.Worker;
import dev.pagetwin.checker.linux.search.state.Race;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Runs one race with other schedules on both kernels, to tell the differences in its outcome from {@link Noise}. */
final class RaceReruns {
    /** A comparison that needs more steps is left undecided. */
    private static final int MAX_STEPS = 40 * SearchBudget.JOB;

    /** How far around its own delay a race in a flush is tried on the base, and in what steps, in instructions. */
    private static final int NEAR = 2000, STEP = 100;

    /** A delay by which the first call has ended. */
    private static final int NO_PREEMPTION = Arg.DELAY.max();

    private final Race race;
    private final Worker worker;
    private final Subject base;

    /** The outcomes so far, by program. That of a run that did not end is empty. */
    private final Map<Program, Map<Observable, String>> withPatch = new HashMap<>(), onBase = new HashMap<>();

    /** The differences that no schedule has explained yet. */
    private final List<Difference> unexplained = new ArrayList<>();

    private boolean undecided;

    RaceReruns(Race race, Worker worker, Subject base) {
        this.race = race;
        this.worker = worker;
        this.base = base;
    }

    /** The differences that the patch causes, and that need the race. Null if that cannot be decided. */
    @Nullable
    List<Difference> differences() {
        Map<Observable, String> expected = outcome(base, race);
        undecided = expected.isEmpty();
        outcome(worker.tested(), race).forEach((observable, value) -> {
            if (!value.equals(expected.get(observable))) {
                unexplained.add(new Difference(observable, value, expected.getOrDefault(observable, "0"), 0));
            }
        });
        // A patch that makes the second call sleep lets the first go on. On the base that takes the other order.
        Race swapped = race.swapped();
        List<Race> orders = swapped == null ? List.of(race) : List.of(race, swapped);
        for (Race order : orders) {
            // An outcome that the calls also have in sequence is not due to the race.
            dropShownBy(worker.tested(), List.of(order.at(NO_PREEMPTION, 0)));
            dropShownBy(base, withDelays(order, IntStream.of(NO_PREEMPTION, 0)));
        }
        if (race.cpus() > 1) {
            tryAroundFlush();
            tryEachUnlock(race);
        } else {
            orders.forEach(this::tryEachUnlock);
            orders.forEach(this::tryEachSharedAccess);
        }
        return undecided ? null : unexplained;
    }

    /** Keeps the differences that need the stop in the flush, need no tick, and that no similar schedule gives on the base. */
    private void tryAroundFlush() {
        int delay = delay(race);
        int flush = race.calls().get(1).get(Arg.RESUME_FLUSH);
        dropShownBy(worker.tested(), List.of(race.inFlush(Arg.RESUME_FLUSH.max())));
        List<Race> later = Disturbance.FEW.stream()
                .map(disturbance -> race.later(disturbance.micros()))
                .toList();
        dropNoise(base, later, later.size());
        dropShownBy(base, List.of(race.inFlush(flush - 1), race.inFlush(flush + 1)));
        dropShownBy(
                base,
                withDelays(
                        race,
                        IntStream.iterate(
                                Math.max(0, delay - NEAR), time -> time <= delay + NEAR, time -> time + STEP)));
    }

    private void tryEachUnlock(Race order) {
        if (isFinished()) {
            return;
        }
        Profile profile = base.profile(order.path(), order.calls().get(0), unused -> {});
        if (profile == null) {
            undecided = true;
            return;
        }
        preemptBaseAt(order, profile.points().stream().mapToInt(Trace.Point::delay));
    }

    private void tryEachSharedAccess(Race order) {
        if (isFinished()) {
            return;
        }
        Call first = order.calls().get(0);
        Profile profile = recordAccesses(order.path(), first);
        // A load or store that does not enter the kernel has no footprint.
        boolean staysInUserSpace =
                profile != null && first.type().access() && profile.points().isEmpty();
        if (profile == null || !profile.footprint().complete() && !staysInUserSpace) {
            undecided = true;
            return;
        }
        Set<Integer> sections = new HashSet<>();
        preemptBaseAt(
                order,
                profile.footprint().touches().stream()
                        .filter(touch -> sections.add(touch.section()))
                        .mapToInt(Footprint.Touch::time));
    }

    /** Profiles a call on the base with its memory accesses, which takes another guest. */
    private @Nullable Profile recordAccesses(Program path, Call call) {
        Vm.Image recording = base.runner().image().recording();
        if (recording == null) {
            return base.profile(path, call, unused -> {});
        }
        try (Runner recorder = new Runner(recording)) {
            return new Subject(recorder, unused -> {}).profile(path, call, unused -> {});
        }
    }

    private void preemptBaseAt(Race order, IntStream times) {
        Call setup = Call.of(CallType.SETUP).with(Arg.SWAP, order.path().setup().get(Arg.SWAP));
        int latency = base.latency(Race.onCpus(setup, order.cpus()));
        dropShownBy(base, withDelays(order, times.map(time -> time - latency)));
    }

    /** The schedules with these delays, the nearest to its own first. */
    private static List<Race> withDelays(Race order, IntStream delays) {
        return delays.boxed()
                .sorted(Comparator.comparingInt(delay -> Math.abs(delay - delay(order))))
                .map(delay -> order.at(delay, 0))
                .toList();
    }

    private static int delay(Race schedule) {
        return schedule.calls().get(0).get(Arg.DELAY);
    }

    private void dropShownBy(Subject kernel, List<Race> schedules) {
        dropNoise(kernel, schedules, 0);
    }

    /** Drops each difference that {@code control} shows in one of the schedules, or the patched kernel in fewer than {@code repeats}. */
    private void dropNoise(Subject control, List<Race> schedules, int repeats) {
        for (Difference difference : List.copyOf(unexplained)) {
            Noise.Decision<Race> decision = Noise.decide(
                    schedules.stream(),
                    schedule -> shows(control, schedule, difference),
                    schedule -> shows(worker.tested(), schedule, difference) == Noise.Sighting.SHOWN,
                    repeats,
                    () -> undecided || worker.spent(MAX_STEPS));
            if (decision.cause() == Noise.Cause.UNKNOWN) {
                undecided = true;
            } else if (!decision.isReal()) {
                unexplained.remove(difference);
            }
        }
    }

    private boolean isFinished() {
        return undecided || unexplained.isEmpty();
    }

    private Noise.Sighting shows(Subject kernel, Race schedule, Difference difference) {
        Map<Observable, String> values = outcome(kernel, schedule);
        return values.isEmpty()
                ? Noise.Sighting.UNKNOWN
                : Noise.Sighting.of(difference.now().equals(values.get(difference.observable())));
    }

    private Map<Observable, String> outcome(Subject kernel, Race schedule) {
        Map<Program, Map<Observable, String>> outcomes = kernel == base ? onBase : withPatch;
        return outcomes.computeIfAbsent(schedule.observed(), program -> {
            Outcome outcome = kernel.run(schedule.path(), program);
            if (kernel != base) {
                worker.report(List.of(), outcome, null);
            }
            return RaceComparison.outcome(schedule, outcome);
        });
    }
}
