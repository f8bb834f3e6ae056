package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.observe.HarmlessDrifts;
import dev.pagetwin.checker.linux.guest.observe.LeakCounter;
import dev.pagetwin.checker.linux.guest.observe.Usage;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Finds leaks by repeating a list of test programs and watching the kernel's leak counters, such as the number of
 * objects in a slab cache. A <i>round</i> runs each program once, and a <i>reading</i> reads all counters.
 *
 * <p>A counter <i>drifts</i> if it has moved between two readings in a direction that suggests a leak. For most
 * counters one drift proves nothing, since a cache may be filling. For example, let two counters be 100 on a kernel
 * that has run no calls. After one, two and three rounds:
 *
 * <ul>
 *   <li>the first counter is 108, 110 and 110. It has stood still once, so it is no longer suspected;
 *   <li>the second is 105, 107 and 110. It leaks, and is reported with its smallest drift, which is 2.
 * </ul>
 *
 * <p>A {@link CounterReading} that this class returns holds these drifts, or else a crash during the rounds. Like a
 * {@link Runner}, the methods throw {@link Runner.Crash} if the kernel crashes before any call.
 */
public final class LeakDetector {
    /**
     * The number of readings in a quick check. The search for bugs checks a whole batch of programs at once. If a
     * counter drifts at every reading, it must then find the leaking program. Three readings are taken rather than
     * two, because a false alarm costs more than the third reading.
     */
    private static final int QUICK_READINGS = 3;

    /**
     * How many rounds precede each reading after the first {@link #QUICK_READINGS}. One round is not enough, because a
     * reading can hide a leak from the round that follows it.
     *
     * <p>Say that a program makes its 5th allocation fail ({@code fail-nth}), and that this error path leaks. A reading
     * frees the empty slabs, and leaked objects fill the others. So the next round must first allocate a new slab, and
     * the 5th allocation becomes the 6th. That round misses the error path, and leaks nothing.
     */
    private static final int ROUNDS_PER_LATE_READING = 3;

    /** Whether a counter still grows after many runs of the programs that raise it. */
    public enum CacheGrowth {
        STOPS,
        CONTINUES,
        /** The kernel has crashed or stalled during the runs or the readings. */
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
        CounterReading crash = rounds.runFirstRound();
        if (crash != null) {
            return crash;
        }
        return measureGrowthAfterRun();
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
     * @param needsRepetition selects the counters for which one drift proves nothing. The rounds stop as soon as all
     *     these counters have stood still
     */
    CounterReading driftAfterFirstRound(int maxReadings, Predicate<LeakCounter> needsRepetition) {
        CounterReading first = rounds.readCounters();
        if (first.crash() != null) {
            return first;
        }
        // The first reading is compared with a baseline: a kernel that has run no calls. Unless the baseline is cached,
        // measuring it resets the VM.
        Call baselineSetup = baselineSetup();
        boolean baselineResetsVm = !countersBySetup.containsKey(baselineSetup);
        Usage baseline = countersWithoutCalls(baselineSetup);
        Usage drift = withoutHarmlessCounters(first.usage().since(baseline));
        if (maxReadings <= 1 || !hasAnyCounter(drift, needsRepetition)) {
            return CounterReading.of(drift);
        }
        if (baselineResetsVm) {
            // Get back to the state after the first round.
            runner.withoutAccounting(rounds::runFirstRoundAndRead);
        }
        return takeFurtherReadings(drift, maxReadings, needsRepetition);
    }

    /**
     * The baseline has the settings under which the counters are read. It also turns zswap on if a program does, since
     * the first use of zswap creates its pool, which is no leak.
     */
    private Call baselineSetup() {
        boolean usesZswap = programs.stream().anyMatch(program -> program.uses(Arg.ZSWAP));
        return rounds.setupWhileReading().with(Arg.ZSWAP, usesZswap);
    }

    /** Leaves out the counters that one of the programs can move on a correct kernel. */
    private Usage withoutHarmlessCounters(Usage drift) {
        Map<LeakCounter, Long> suspects = new LinkedHashMap<>(drift.counters());
        for (Program program : programs) {
            suspects.keySet().removeIf(counter -> HarmlessDrifts.isPossible(counter, program));
        }
        return new Usage(suspects, drift.vmstat());
    }

    private static boolean hasAnyCounter(Usage drift, Predicate<LeakCounter> condition) {
        return drift.counters().keySet().stream().anyMatch(condition);
    }

    /** Runs further rounds, takes the second and later readings, and returns the counters that never stand still. */
    private CounterReading takeFurtherReadings(
            Usage firstDrift, int maxReadings, Predicate<LeakCounter> needsRepetition) {
        // The first reading has itself allocated memory, such as the inodes of its files. So read again, to get a fair
        // starting point for the second reading.
        CounterReading previous = rounds.readCounters();
        if (previous.crash() != null) {
            return previous;
        }
        Usage drift = firstDrift;
        int roundsSoFar = 1;
        for (int reading = 2; reading <= maxReadings && hasAnyCounter(drift, needsRepetition); reading++) {
            int moreRounds = reading <= QUICK_READINGS ? 1 : ROUNDS_PER_LATE_READING;
            CounterReading current = rounds.runRoundsAndRead(roundsSoFar, moreRounds);
            if (current.crash() != null) {
                return current;
            }
            drift = keepCountersThatDriftAgain(drift, current.usage().driftSince(previous.usage()));
            roundsSoFar += moreRounds;
            previous = current;
        }
        return CounterReading.of(drift);
    }

    /** Returns the counters that are in both drifts, each with the smaller of its two amounts. */
    private static Usage keepCountersThatDriftAgain(Usage driftSoFar, Map<LeakCounter, Long> latestDrift) {
        Map<LeakCounter, Long> suspects = new LinkedHashMap<>();
        driftSoFar.counters().forEach((counter, amount) -> {
            Long latestAmount = latestDrift.get(counter);
            if (latestAmount != null) {
                suspects.put(counter, Math.min(amount, latestAmount));
            }
        });
        return new Usage(suspects, driftSoFar.vmstat());
    }

    /**
     * Runs one round from the state after the boot, with a reading after each program. Returns each program that has
     * moved one of these counters or crashed the kernel.
     */
    public List<Program> findSuspects(Set<? extends LeakCounter> counters) {
        List<Program> suspects = new ArrayList<>();
        Call firstSetup = programs.get(0).setup();
        Usage before = countersWithoutCalls(LeakRounds.setupThatUndoes(firstSetup));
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
