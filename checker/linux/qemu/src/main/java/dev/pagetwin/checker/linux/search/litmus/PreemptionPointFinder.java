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
 * Finds the moments at which it is worth preempting a system call, in order to test a race with another call. These are
 * the moments at which the call accesses shared kernel memory or drops a lock. The call runs twice, without a race:
 *
 * <ol>
 *   <li>The <em>real</em> run uses the same VM as the test. It gives the call's length and its <em>landmarks</em>: the
 *       moments at which it drops a lock or runs code that the patch under test changes ({@link Profile#points}).
 *   <li>The <em>recorded</em> run uses a VM with one CPU that records the accesses to shared kernel memory. Its timing
 *       differs a little. The landmarks that both runs share are used to convert its times to those of the real run.
 * </ol>
 *
 * <p>A <em>time</em> is a number of instructions from the start of the call. The call is preempted by an interrupt,
 * which usually arrives later than requested. The <em>delay</em> is the time to request. For example, if an access
 * comes at time 540 of the real run, and interrupts arrive 40 instructions late, then the delay is 500.
 */
public final class PreemptionPointFinder {
    /** Only the timing of the runs is needed here, not whether they pass. */
    private static final Consumer<Outcome> IGNORE_OUTCOME = _ -> {};

    private final Profile realRun;
    private final Profile recordedRun;
    /** How many instructions later than requested an interrupt arrives. */
    private final int interruptLatency;

    private final boolean hasTwoCpus;

    private PreemptionPointFinder(Profile realRun, Profile recordedRun, int interruptLatency, boolean hasTwoCpus) {
        this.realRun = realRun;
        this.recordedRun = recordedRun;
        this.interruptLatency = interruptLatency;
        this.hasTwoCpus = hasTwoCpus;
    }

    /**
     * Finds the moments for the call at {@code index}, counted from 0. Returns null if the call does not return when
     * run alone.
     *
     * @throws GuestException if QEMU fails
     * @throws Runner.Crash if the kernel crashes with no program running
     */
    public static @Nullable PreemptionPoints find(Runner runner, Program program, int index) {
        Call setup = program.setup();
        // The call must run to its end. KILL is a flag, and 0 means that the process gets no SIGKILL.
        Call call = program.calls().get(index).with(Arg.KILL, 0);
        List<Call> earlier = program.calls().subList(0, index);

        MeteredKernel kernel = new MeteredKernel(runner, IGNORE_OUTCOME);
        Profile realRun = kernel.profile(new Program(setup, earlier), call, IGNORE_OUTCOME);
        if (realRun == null) {
            return null;
        }
        // A separate program measures the latency. It shares only the test's boot settings and swap device.
        Call latencySettings = Runner.bootSetup(setup).with(Arg.SWAP, setup.get(Arg.SWAP));
        int latency = kernel.measureInterruptLatency(latencySettings);

        Program prefixOnOneCpu = new Program(setup.with(Arg.CPUS, 1), earlier);
        // If no recorded run is possible, the real run stands in for it.
        Profile recordedRun = Objects.requireNonNullElse(recordRun(runner.image(), prefixOnOneCpu, call), realRun);

        boolean hasTwoCpus = setup.get(Arg.CPUS) > 1;
        return new PreemptionPointFinder(realRun, recordedRun, latency, hasTwoCpus).pointsOf(call);
    }

    /**
     * Times a call on a VM that records its accesses. Returns null if the kernel has no such VM, or the call does not
     * return there. The list of accesses is called a {@link Footprint}, and each access a {@link Footprint.Touch}.
     */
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
        // A load or store without landmarks is taken to stay in user space. It then has no kernel accesses to record.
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

    /**
     * A delay so long that the interrupt arrives after the call has returned. The safety margin is the absolute value
     * of the latency, which is negative if the measured interrupts came earlier than requested.
     */
    private int delayAfterReturn() {
        int margin = Math.abs(interruptLatency);
        return delayFor(realRun.length() + margin);
    }

    /**
     * Maps each delay to the kernel instructions that access shared memory at that moment. An instruction is identified
     * by its {@link Trace#instructionNumber}. With one CPU, an atomic section cannot be preempted, so all accesses in
     * the section get the delay of its first access.
     */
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

    /**
     * Measures by how many instructions the real run lags behind the recorded run. For example, a landmark at time 500
     * of the recorded run and 530 of the real run gives the entry {@code 500=30}. That lag holds until the next entry.
     *
     * <p>A landmark is recognised by its kernel stack ({@link Trace.Point#context}): the n-th landmark with some stack
     * in one run is matched with the n-th landmark with that stack in the other.
     */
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

    /** The time of a landmark. Despite its name, {@link Trace.Point#delay} is a time: no latency is subtracted. */
    private static int timeOf(Trace.Point point) {
        return point.delay();
    }

    /** The delay with which an interrupt arrives at this time of the real run. */
    private int delayFor(int time) {
        return Math.clamp(time - interruptLatency, 0, Arg.DELAY.max());
    }
}
