package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.guest.vm.Footprint;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.guest.vm.Vm;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The moments at which it is worth preempting one system call, in order to test a race with another call. Each moment
 * is given as a <em>delay</em> ({@link Arg#DELAY}): the number of instructions from the start of the call until an
 * interrupt is requested. The promising moments are when the call accesses shared kernel memory or drops a lock.
 *
 * <p>To find them, the call is run twice without a race:
 *
 * <ol>
 *   <li>The <em>real</em> run uses the same VM as the test. It gives the call's length and the times of its unlocks.
 *   <li>The <em>recorded</em> run uses a VM with one CPU that records the accesses to shared kernel memory. Its timing
 *       differs a little, so the times of the accesses are converted to those of the real run.
 * </ol>
 *
 * @param accesses for each delay, the instructions that access shared kernel memory at that moment. On one CPU, all
 *     accesses of an atomic section have the same delay
 * @param unlocks the delays at which the call drops a lock or runs code that the patch changes. Empty if the guest has
 *     one CPU and {@code complete} is true, since the accesses then suffice
 * @param end a delay by which the call has returned
 * @param complete whether {@code accesses} has all accesses of the call
 */
public record PreemptionPoints(
        NavigableMap<Integer, List<Integer>> accesses, List<Integer> unlocks, int end, boolean complete) {
    /**
     * Finds the moments for the call at {@code index}, counted from 0. Returns null if the call does not return when
     * run alone.
     *
     * @throws GuestException if QEMU fails
     * @throws Runner.Crash if the kernel crashes with no program running
     */
    public static @Nullable PreemptionPoints of(Runner runner, Program program, int index) {
        Call setup = program.setup();
        // has() means that a setting is not at its default, which here is one CPU.
        boolean twoCpus = setup.has(Arg.CPUS);
        // The call must run to its end, so it gets no SIGKILL.
        Call call = program.calls().get(index).with(Arg.KILL, 0);
        List<Call> earlier = program.calls().subList(0, index);
        MeteredKernel kernel = new MeteredKernel(runner, unused -> {});
        Profile real = kernel.profile(new Program(setup, earlier), call, unused -> {});
        if (real == null) {
            return null;
        }
        int latency = kernel.measureInterruptLatency(Runner.bootSettings(setup).with(Arg.SWAP, setup.get(Arg.SWAP)));
        // An interrupt arrives "latency" instructions after it is requested, so it must be requested that much earlier.
        IntUnaryOperator toDelay = time -> Math.max(0, Math.min(Arg.DELAY.max(), time - latency));
        Program prefixOnOneCpu = new Program(setup.with(Arg.CPUS, 1), earlier);
        // If no recorded run is possible, the real run stands in for it.
        Profile recorded = Objects.requireNonNullElse(profileWithAccesses(runner.image(), prefixOnOneCpu, call), real);
        NavigableMap<Integer, List<Integer>> accesses = accesses(recorded, real, toDelay, twoCpus);
        // The footprint is the list of recorded accesses, and real.points() lists the unlocks. A load or store that
        // does not enter the kernel has neither, so nothing is missing for it.
        boolean complete = recorded.footprint().complete()
                || (call.type().isMemoryAccess() && real.points().isEmpty());
        boolean accessesSuffice = complete && !twoCpus;
        List<Integer> unlocks = accessesSuffice
                ? List.of()
                : real.points().stream()
                        .map(point -> toDelay.applyAsInt(point.delay()))
                        .toList();
        int end = toDelay.applyAsInt(real.length() + Math.abs(latency));
        return new PreemptionPoints(accesses, unlocks, end, complete);
    }

    /**
     * Groups the recorded accesses by delay. One CPU cannot preempt an atomic section, so all accesses in the section
     * get the delay of its first access.
     */
    private static NavigableMap<Integer, List<Integer>> accesses(
            Profile recorded, Profile real, IntUnaryOperator toDelay, boolean twoCpus) {
        NavigableMap<Integer, Integer> drift = driftByTime(recorded, real);
        Map<Integer, Integer> delayBySection = new HashMap<>();
        NavigableMap<Integer, List<Integer>> accesses = new TreeMap<>();
        for (Footprint.Touch access : recorded.footprint().touches()) {
            // This is null if the time of the access is unknown, which is recorded as -1.
            Map.Entry<Integer, Integer> latestDrift = drift.floorEntry(access.time());
            if (latestDrift != null) {
                int exact = toDelay.applyAsInt(access.time() + latestDrift.getValue());
                int delay = twoCpus ? exact : delayBySection.computeIfAbsent(access.section(), absent -> exact);
                accesses.computeIfAbsent(delay, absent -> new ArrayList<>()).add(access.instruction());
            }
        }
        return accesses;
    }

    /** Profiles a call on a VM that records its accesses. Returns null if the kernel has no such VM. */
    private static @Nullable Profile profileWithAccesses(Vm.Image image, Program prefix, Call call) {
        Vm.Image recording = image.recordingFootprints();
        if (recording == null) {
            return null;
        }
        try (Runner recorder = new Runner(recording)) {
            return new MeteredKernel(recorder, unused -> {}).profile(prefix, call, unused -> {});
        }
    }

    /**
     * Measures the drift: by how many instructions the real run lags behind the recorded run. Each key is a time of the
     * recorded run, and its value holds until the next key.
     *
     * <p>The drift is measured at the points, such as unlocks, that both runs have. A point's <em>context</em> is a
     * hash of the kernel stack. The n-th point with some context in one run is matched with the n-th point with that
     * context in the other run. For example, an unlock at time 500 of the recorded run and 530 of the real run gives
     * the entry {@code 500=30}.
     */
    private static NavigableMap<Integer, Integer> driftByTime(Profile recorded, Profile real) {
        Map<Integer, Deque<Integer>> realTimesByContext = new HashMap<>();
        real.points()
                .forEach(point -> realTimesByContext
                        .computeIfAbsent(point.context(), unused -> new ArrayDeque<>())
                        .add(point.delay()));
        NavigableMap<Integer, Integer> drift = new TreeMap<>(Map.of(0, 0));
        for (Trace.Point point : recorded.points()) {
            Integer realTime = realTimesByContext
                    .getOrDefault(point.context(), new ArrayDeque<>())
                    .poll();
            if (realTime != null) {
                drift.put(point.delay(), realTime - point.delay());
            }
        }
        return drift;
    }

    /** The delays to try first, in ascending order: the start, the end, each shared access and each unlock. */
    public IntStream likelyDelays() {
        return Stream.of(List.of(0, end), List.copyOf(accesses.keySet()), unlocks)
                .flatMap(List::stream)
                .mapToInt(time -> time)
                .distinct()
                .sorted();
    }

    /** Up to {@code limit} delays that are spread evenly over the call, without the {@link #likelyDelays}. */
    public IntStream otherDelays(int limit) {
        int count = Math.min(limit, end);
        int[] likely = likelyDelays().toArray();
        return IntStream.range(0, count)
                .map(i -> (int) ((long) i * end / count))
                .filter(time -> Arrays.binarySearch(likely, time) < 0);
    }
}
