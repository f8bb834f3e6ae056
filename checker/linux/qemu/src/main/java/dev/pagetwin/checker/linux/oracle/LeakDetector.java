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

/**
 * Finds leaks by repeating a list of test programs and watching the kernel's leak counters, such as the number of
 * objects in a slab cache. A <i>round</i> runs each program once, and a <i>reading</i> reads all counters.
 *
 * <p>A counter <i>drifts</i> if it has moved between two readings. One drift proves nothing, since a cache may be
 * filling. For example, let two counters be 100 on a kernel that has run no calls. After one, two and three rounds:
 *
 * <ul>
 *   <li>the first counter is 108, 110 and 110. It has stood still once, so it is no longer suspected;
 *   <li>the second is 105, 107 and 110. It leaks, and is reported with its smallest drift, which is 2.
 * </ul>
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

    /** Whether a counter still grows after many runs of the programs that raise it. */
    public enum CacheGrowth {
        STOPS,
        CONTINUES,
        /** The kernel has crashed or stalled before the last run. */
        UNKNOWN
    }

    private final Runner runner;

    /** The cache of {@link #countersWithoutCalls}. All detectors of a runner share it. */
    private final Map<Call, Usage> countersBySetup;

    private final List<Program> programs;
    private final LeakRounds rounds;

    LeakDetector(Runner runner, Map<Call, Usage> countersBySetup, List<Program> programs) {
        this.runner = runner;
        this.countersBySetup = countersBySetup;
        this.programs = programs;
        this.rounds = new LeakRounds(runner, programs);
    }

    /** Resets the VM, runs the first round, and then does a {@linkplain #measureGrowthAfterRun quick check}. */
    public CounterReading rerunAndMeasureGrowth() {
        CounterReading crashReading = rounds.runFirstRound();
        return crashReading == null ? measureGrowthAfterRun() : crashReading;
    }

    /**
     * Measures the drift with only a few readings, which can raise the suspicion of a leak but not prove one. The
     * caller must just have run the first round, from the state after the boot.
     */
    public CounterReading measureGrowthAfterRun() {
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
        CounterReading first = rounds.readCounters();
        if (first.crash() != null) {
            return first;
        }
        // The first reading is compared with a reference: a kernel that has run no calls. The first use of zswap
        // creates its pool, which is no leak. So if the programs turn zswap on, the reference must do so too.
        boolean usesZswap = programs.stream().anyMatch(program -> program.uses(Arg.ZSWAP));
        Call referenceSetup = rounds.setupWhileReading().with(Arg.ZSWAP, usesZswap);
        boolean wasReferenceCached = countersBySetup.containsKey(referenceSetup);
        Usage drift = first.usage().since(countersWithoutCalls(referenceSetup));
        // Some programs move a counter for good reasons. Drop those counters.
        for (Program program : programs) {
            drift.counters().keySet().removeIf(counter -> HarmlessDrifts.isPossible(counter, program));
        }
        if (maxReadings <= 1 || !hasAnyCounter(drift, needsConfirmation)) {
            return CounterReading.of(drift);
        }
        if (!wasReferenceCached) {
            // Measuring the reference has reset the VM. Get back to the state after the first round.
            runner.withoutAccounting(rounds::runFirstRoundAndRead);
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
        CounterReading previous = rounds.readCounters();
        if (previous.crash() != null) {
            return previous;
        }
        int roundsSoFar = 1;
        for (int reading = 2; reading <= maxReadings && hasAnyCounter(drift, needsConfirmation); reading++) {
            int moreRounds = reading <= QUICK_READINGS ? 1 : ROUNDS_PER_LATE_READING;
            CounterReading current = rounds.runRoundsAndRead(roundsSoFar, moreRounds);
            if (current.crash() != null) {
                return current;
            }
            Map<LeakCounter, Long> latest = current.usage().driftSince(previous.usage());
            // Keep the counters that have moved again, each with the least amount by which it has ever moved.
            drift.counters().keySet().retainAll(latest.keySet());
            drift.counters().replaceAll((counter, amount) -> Math.min(amount, latest.getOrDefault(counter, amount)));
            roundsSoFar += moreRounds;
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
        Usage before = countersWithoutCalls(LeakRounds.neutralSetup(firstSetup));
        runner.reset(firstSetup);
        for (Program program : programs) {
            boolean hasCrashed = runner.runNext(program, /* profile= */ false).hasCrashed();
            CounterReading reading = hasCrashed ? null : rounds.readCountersAfter(program.setup());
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
    public CacheGrowth growthAfter(LeakCounter counter, int fillingRounds) {
        runner.reset(programs.get(0).setup());
        CounterReading filled = rounds.runRoundsAndRead(/* roundsSoFar= */ 0, fillingRounds);
        if (filled.crash() != null) {
            return CacheGrowth.UNKNOWN;
        }
        CounterReading later = rounds.runRoundsAndRead(fillingRounds, ROUNDS_PER_LATE_READING);
        if (later.crash() != null) {
            return CacheGrowth.UNKNOWN;
        }
        return later.usage().driftSince(filled.usage()).containsKey(counter)
                ? CacheGrowth.CONTINUES
                : CacheGrowth.STOPS;
    }

    /**
     * Returns the counters of a kernel that has applied a setup (a program's settings, such as the swap device) and has
     * run no calls. If they are not cached yet, this resets the VM to measure them.
     */
    private Usage countersWithoutCalls(Call setup) {
        Usage cached = countersBySetup.get(setup);
        if (cached != null) {
            return cached;
        }
        LeakRounds setupOnly = new LeakRounds(runner, List.of(new Program(setup, List.of())));
        CounterReading reading = runner.withoutAccounting(setupOnly::runFirstRoundAndRead);
        Failure crash = reading.crash();
        if (crash != null) {
            throw new Runner.Crash(crash);
        }
        countersBySetup.put(setup, reading.usage());
        return reading.usage();
    }
}
