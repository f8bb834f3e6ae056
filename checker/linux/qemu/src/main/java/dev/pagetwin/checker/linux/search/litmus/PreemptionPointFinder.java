package dev.pagetwin.checker.linux.search.litmus;

import dev.pagetwin.checker.linux.guest.vm.Footprint;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.guest.vm.Vm;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.search.MeteredKernel;
import dev.pagetwin.checker.linux.search.PreemptionPoints;
import dev.pagetwin.checker.linux.search.Profile;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Finds when a call accesses shared kernel memory or drops a lock. The call runs alone twice: a real run in the test's
 * VM, and a recorded run on one CPU, whose timing differs a little. Their common landmarks ({@link Profile#points})
 * convert the times, which are in instructions. A delay is a time minus the interrupt latency.
 */
public final class PreemptionPointFinder {
    /** Only the timing of the runs is needed here, not whether they pass. */
    private static final Consumer<Outcome> IGNORE_OUTCOME = _ -> {};

    private final Profile realRun;
    private final Profile recordedRun;
    private final int interruptLatency;

    private final boolean hasTwoCpus;

    private PreemptionPointFinder(Profile realRun, Profile recordedRun, int interruptLatency, boolean hasTwoCpus) {
        this.realRun = realRun;
        this.recordedRun = recordedRun;
        this.interruptLatency = interruptLatency;
        this.hasTwoCpus = hasTwoCpus;
    }

    /**
     * {@code index} counts from 0. Returns null if the call does not return when run alone.
     *
     * @throws GuestException if QEMU fails
     * @throws Runner.Crash if the kernel crashes with no program running
     */
    public static @Nullable PreemptionPoints find(Runner runner, Program program, int index) {
        Call setup = program.setup();
        // The call must run to its end, so it gets no SIGKILL.
        Call call = program.calls().get(index).with(Arg.KILL, 0);
        List<Call> earlier = program.calls().subList(0, index);

        MeteredKernel kernel = new MeteredKernel(runner, IGNORE_OUTCOME);
        Profile realRun = kernel.profile(new Program(setup, earlier), call, IGNORE_OUTCOME);
        if (realRun == null) {
            return null;
        }
        Call latencySettings = Runner.bootSetup(setup).with(Arg.SWAP, setup.get(Arg.SWAP));
        int latency = kernel.measureInterruptLatency(latencySettings);

        Program prefixOnOneCpu = new Program(setup.with(Arg.CPUS, 1), earlier);
        // If no recorded run is possible, the real run stands in for it.
        Profile recordedRun = Objects.requireNonNullElse(recordRun(runner.image(), prefixOnOneCpu, call), realRun);

        boolean hasTwoCpus = setup.get(Arg.CPUS) > 1;
        return new PreemptionPointFinder(realRun, recordedRun, latency, hasTwoCpus).pointsOf(call);
    }

    /** Null if the kernel has no VM that records accesses, or the call does not return there. */
    private static @Nullable Profile recordRun(Vm.Image image, Program prefix, Call call) {
        Vm.Image recording = image.withFootprints();
        if (recording == null) {
            return null;
        }
        try (Runner recorder = new Runner(recording)) {
            return new MeteredKernel(recorder, IGNORE_OUTCOME).profile(prefix, call, IGNORE_OUTCOME);
        }
    }

    private PreemptionPoints pointsOf(Call call) {
        List<Trace.Point> landmarks = realRun.points();
        // A load or store without landmarks is taken to stay in user space, and so has no kernel accesses.
        boolean staysOutsideKernel = call.type().isMemoryAccess() && landmarks.isEmpty();
        boolean hasAllAccesses = recordedRun.footprint().complete() || staysOutsideKernel;
        // Preempt at the landmarks too if the recording may not be enough: it is incomplete, or it was made on one CPU
        // while the test has two.
        boolean needsLandmarks = hasTwoCpus || !hasAllAccesses;
        List<Integer> landmarkDelays = needsLandmarks
                ? landmarks.stream().map(point -> delayFor(timeOf(point))).toList()
                : List.of();
        return new PreemptionPoints(accessesByDelay(), landmarkDelays, delayAfterReturn(), hasAllAccesses);
    }

    /** The margin is the absolute value of the latency, which is negative if interrupts came early. */
    private int delayAfterReturn() {
        int margin = Math.abs(interruptLatency);
        return delayFor(realRun.length() + margin);
    }

    /** On one CPU an atomic section cannot be preempted, so all its accesses get the delay of the first. */
    private NavigableMap<Integer, List<Integer>> accessesByDelay() {
        NavigableMap<Integer, Integer> lagByTime = lagOfRealRun();
        Map<Integer, Integer> delayBySection = new HashMap<>();
        NavigableMap<Integer, List<Integer>> accesses = new TreeMap<>();
        for (Footprint.Touch access : recordedRun.footprint().touches()) {
            Map.Entry<Integer, Integer> lag = lagByTime.floorEntry(access.time());
            if (lag == null) {
                // Only an access of unknown time has no lag: Footprint.NO_TIME is -1, and lagByTime begins at 0.
                continue;
            }
            int realTime = access.time() + lag.getValue();
            int ownDelay = delayFor(realTime);
            int delay = hasTwoCpus ? ownDelay : delayBySection.computeIfAbsent(access.section(), _ -> ownDelay);
            accesses.computeIfAbsent(delay, _ -> new ArrayList<>()).add(access.instruction());
        }
        return accesses;
    }

    /** Maps a recorded time to the real run's lag from then on. The n-th landmarks with the same stack are matched. */
    private NavigableMap<Integer, Integer> lagOfRealRun() {
        Map<Integer, Deque<Integer>> realTimesByStack = new HashMap<>();
        for (Trace.Point point : realRun.points()) {
            realTimesByStack
                    .computeIfAbsent(point.context(), _ -> new ArrayDeque<>())
                    .add(timeOf(point));
        }
        NavigableMap<Integer, Integer> lagByTime = new TreeMap<>(Map.of(0, 0));
        for (Trace.Point point : recordedRun.points()) {
            Integer realTime = realTimesByStack
                    .getOrDefault(point.context(), new ArrayDeque<>())
                    .poll();
            if (realTime != null) {
                lagByTime.put(timeOf(point), realTime - timeOf(point));
            }
        }
        return lagByTime;
    }

    /** Despite its name, {@link Trace.Point#delay} is a time: no latency is subtracted. */
    private static int timeOf(Trace.Point point) {
        return point.delay();
    }

    private int delayFor(int time) {
        return Math.clamp(time - interruptLatency, 0, Arg.DELAY.max());
    }
}
