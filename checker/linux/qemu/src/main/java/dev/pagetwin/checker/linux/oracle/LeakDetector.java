package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.observe.HarmlessDrifts;
import dev.pagetwin.checker.linux.guest.observe.LeakCounter;
import dev.pagetwin.checker.linux.guest.observe.Usage;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Finds leaks by repeating a list of test programs and watching the kernel's leak counters, such as the number of
 * objects in a slab cache. A <i>round</i> runs each program once, and a <i>reading</i> reads all counters. A program's
 * <i>setup</i> applies its settings, such as the swap device, before its calls are made.
 *
 * <p>A counter <i>drifts</i> if it has moved between two readings. One drift proves nothing, since a cache may be
 * filling. So:
 *
 * <ol>
 *   <li>After the first round, the counters are compared with the <i>reference</i>: their values after a setup and no
 *       calls.
 *   <li>While some counter drifts, further rounds are run, and the counters are read again.
 *   <li>A counter that stands still once is no longer suspected. The counters that remain show a leak.
 * </ol>
 *
 * <p>Like a {@link Runner}, the methods throw {@link Runner.Crash} if the kernel crashes before any call.
 */
public final class LeakDetector {
    /**
     * The number of readings in a quick check. The search for bugs checks a whole batch of programs at once. If a
     * counter drifts at every reading, it must then find the leaking program. Three readings are taken rather than
     * two, because a false alarm costs more than the third reading.
     */
    private static final int QUICK_READINGS = 3;

    /**
     * The number of rounds before each reading after the first {@link #QUICK_READINGS}. A single round could miss a
     * leak on an error path, which a program reaches by making its n-th allocation fail ({@code fail-nth}):
     *
     * <ol>
     *   <li>After a reading, all slabs are full: the reading frees the empty slabs, and leaked objects fill the others.
     *   <li>So the next round makes one more allocation, for a new slab.
     *   <li>The n-th allocation is then a different allocation, so this round misses the error path and leaks nothing.
     * </ol>
     */
    private static final int ROUNDS_PER_LATE_READING = 3;

    private final Runner runner;

    /** For each setup, the reference values of the counters. All detectors of a runner share this cache. */
    private final Map<Call, Usage> usageBySetup;

    private final List<Program> programs;

    /** The setup of the last program. */
    private final Call lastSetup;

    LeakDetector(Runner runner, Map<Call, Usage> usageBySetup, List<Program> programs) {
        this.runner = runner;
        this.usageBySetup = usageBySetup;
        this.programs = programs;
        this.lastSetup = programs.get(programs.size() - 1).setup();
    }

    /** Resets the VM, runs the first round, and then does a {@linkplain #quickDriftAfterFirstRound quick check}. */
    public CounterReading quickDriftFromBoot() {
        CounterReading crashReading = runFirstRound();
        return crashReading == null ? quickDriftAfterFirstRound() : crashReading;
    }

    /**
     * Measures the drift with only a few readings, which can raise the suspicion of a leak but not prove one. The
     * caller must just have run the first round, from the state after the boot.
     */
    public CounterReading quickDriftAfterFirstRound() {
        return driftAfterFirstRound(QUICK_READINGS, LeakCounter::needsRepetition);
    }

    /**
     * Returns the counters that have drifted at every reading, each with its smallest drift. The caller must just have
     * run the first round, from the state after the boot.
     *
     * @param needsConfirmation selects the counters for which one drift is not enough. The rounds stop as soon as all
     *     these counters have stood still
     */
    CounterReading driftAfterFirstRound(int maxReadings, Predicate<LeakCounter> needsConfirmation) {
        CounterReading first = readCountersAfter(lastSetup);
        if (first.crash() != null) {
            return first;
        }
        // The first use of zswap creates its pool, which is no leak. So compare with a kernel that has used zswap too.
        boolean usesZswap = programs.stream().anyMatch(program -> program.uses(Arg.ZSWAP));
        Call referenceSetup = neutralSetup(lastSetup).with(Arg.ZSWAP, usesZswap);
        boolean wasReferenceCached = usageBySetup.containsKey(referenceSetup);
        Usage drift = first.usage().since(usageWithoutCalls(referenceSetup));
        // Some programs move a counter for good reasons. Drop those counters.
        for (Program program : programs) {
            drift.counters().keySet().removeIf(counter -> HarmlessDrifts.isPossible(counter, program));
        }
        if (maxReadings <= 1 || !hasAnyCounter(drift, needsConfirmation)) {
            return CounterReading.of(drift);
        }
        if (!wasReferenceCached) {
            // Measuring the reference has reset the VM. Get back to the state after the first round.
            runner.withoutAccounting(this::runFirstRoundAndRead);
        }
        return dropCountersThatStop(drift, maxReadings, needsConfirmation);
    }

    private static boolean hasAnyCounter(Usage drift, Predicate<LeakCounter> condition) {
        return drift.counters().keySet().stream().anyMatch(condition);
    }

    /**
     * Runs further rounds, and takes the second and later readings. Removes each counter that stands still from
     * {@code drift}, and returns the rest.
     */
    private CounterReading dropCountersThatStop(
            Usage drift, int maxReadings, Predicate<LeakCounter> needsConfirmation) {
        // The first reading has itself allocated memory, such as the inodes of its files. So read again, to get a fair
        // starting point for the second reading.
        CounterReading previous = readCountersAfter(lastSetup);
        if (previous.crash() != null) {
            return previous;
        }
        int roundsSoFar = 1;
        for (int reading = 2; reading <= maxReadings && hasAnyCounter(drift, needsConfirmation); reading++) {
            int rounds = reading <= QUICK_READINGS ? 1 : ROUNDS_PER_LATE_READING;
            CounterReading current = runRoundsAndRead(roundsSoFar, rounds);
            if (current.crash() != null) {
                return current;
            }
            Map<LeakCounter, Long> latest = current.usage().driftSince(previous.usage());
            // Keep the counters that have moved again, each with the least amount by which it has ever moved.
            drift.counters().keySet().retainAll(latest.keySet());
            drift.counters().replaceAll((counter, amount) -> Math.min(amount, latest.getOrDefault(counter, amount)));
            roundsSoFar += rounds;
            previous = current;
        }
        return CounterReading.of(drift);
    }

    /**
     * Runs one round from the state after the boot, with a reading after each program. Returns each program that has
     * moved one of these counters or crashed the kernel.
     */
    public List<Program> findSuspects(Set<? extends LeakCounter> counters) {
        List<Program> suspects = new ArrayList<>();
        Call firstSetup = programs.get(0).setup();
        Usage before = usageWithoutCalls(neutralSetup(firstSetup));
        runner.reset(firstSetup);
        for (Program program : programs) {
            boolean hasCrashed = runner.runNext(program, /* profile= */ false).hasCrashed();
            CounterReading reading = hasCrashed ? null : readCountersAfter(program.setup());
            if (reading == null || reading.crash() != null) {
                suspects.add(program);
                break;
            }
            Set<LeakCounter> moved = reading.usage().driftSince(before).keySet();
            if (!Collections.disjoint(moved, counters)) {
                suspects.add(program);
            }
            before = reading.usage();
        }
        return suspects;
    }

    /**
     * Resets the VM, runs the given number of rounds, and tells whether a counter still drifts afterwards. A cache is
     * full by then, whereas a leak keeps growing.
     */
    public CacheGrowth growthAfter(LeakCounter counter, int rounds) {
        runner.reset(programs.get(0).setup());
        CounterReading filled = runRoundsAndRead(/* roundsSoFar= */ 0, rounds);
        if (filled.crash() != null) {
            return CacheGrowth.UNKNOWN;
        }
        CounterReading later = runRoundsAndRead(rounds, ROUNDS_PER_LATE_READING);
        if (later.crash() != null) {
            return CacheGrowth.UNKNOWN;
        }
        return later.usage().driftSince(filled.usage()).containsKey(counter)
                ? CacheGrowth.CONTINUES
                : CacheGrowth.STOPS;
    }

    /** Resets the VM and runs a round. Returns a reading with the crash, or null if the kernel survives. */
    private @Nullable CounterReading runFirstRound() {
        runner.reset(programs.get(0).setup());
        return runRound(/* roundsSoFar= */ 0);
    }

    private CounterReading runFirstRoundAndRead() {
        CounterReading crashReading = runFirstRound();
        return crashReading == null ? readCountersAfter(lastSetup) : crashReading;
    }

    private CounterReading runRoundsAndRead(int roundsSoFar, int rounds) {
        for (int round = 0; round < rounds; round++) {
            CounterReading crashReading = runRound(roundsSoFar + round);
            if (crashReading != null) {
                return crashReading;
            }
        }
        return readCountersAfter(lastSetup);
    }

    /**
     * Runs a round in the present state. Returns null if the kernel survives. Otherwise returns a reading
     * with the crash, and with every program that has run since the boot.
     *
     * @param roundsSoFar the rounds since the boot, needed only to list those programs
     */
    private @Nullable CounterReading runRound(int roundsSoFar) {
        List<Program> history = new ArrayList<>();
        for (int round = 0; round < roundsSoFar; round++) {
            history.addAll(programs);
        }
        for (Program program : programs) {
            history.add(program);
            Outcome outcome = runner.runNext(program, /* profile= */ false);
            if (outcome.hasCrashed()) {
                return new CounterReading(Usage.NONE, outcome.failure(), history);
            }
        }
        return null;
    }

    /** Returns the reference for a setup. If it is not cached yet, this resets the VM to measure it. */
    private Usage usageWithoutCalls(Call setup) {
        Usage cached = usageBySetup.get(setup);
        if (cached != null) {
            return cached;
        }
        LeakDetector setupOnly = new LeakDetector(runner, usageBySetup, List.of(new Program(setup, List.of())));
        CounterReading reading = runner.withoutAccounting(setupOnly::runFirstRoundAndRead);
        Failure crash = reading.crash();
        if (crash != null) {
            throw new Runner.Crash(crash);
        }
        usageBySetup.put(setup, reading.usage());
        return reading.usage();
    }

    /** Undoes the settings of the program that has just run with this setup, and reads the counters. */
    private CounterReading readCountersAfter(Call setup) {
        return CounterReader.settleAndRead(runner, neutralSetup(setup));
    }

    /**
     * The setup that undoes a program's settings. The swap device stays, since a swapoff would free leaked MTE tags,
     * and so hide their leak.
     */
    private static Call neutralSetup(Call setup) {
        return Runner.bootSettings(setup).with(Arg.SWAP, setup.get(Arg.SWAP));
    }
}
