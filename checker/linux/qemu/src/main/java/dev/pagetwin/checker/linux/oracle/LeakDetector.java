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
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Finds leaks by running programs in rounds, and reading the leak counters in between. One drift may be a cache that
 * fills, so a counter leaks only if it drifts at every reading. Its smallest drift is reported. The methods throw
 * {@link Runner.Crash} if the kernel crashes before any call.
 */
public final class LeakDetector {
    /** Three rather than two, because the search for the leaking program after a false alarm costs more. */
    private static final int QUICK_READINGS = 3;

    /**
     * One round is not enough, because a reading can hide a leak from the next round. It frees the empty slabs, so that
     * round first allocates a slab, and {@code fail-nth} then hits another allocation than the one that leaks.
     */
    private static final int ROUNDS_PER_LATE_READING = 3;

    public enum CacheGrowth {
        STOPS,
        CONTINUES,
        /** The kernel has crashed or stalled during the runs or the readings. */
        UNKNOWN
    }

    private final Runner runner;

    /** All detectors of a runner share this cache. */
    private final Map<Call, Usage> countersBySetup;

    private final List<Program> programs;
    private final LeakRounds rounds;

    LeakDetector(Runner runner, Map<Call, Usage> countersBySetup, List<Program> programs) {
        this.runner = runner;
        this.countersBySetup = countersBySetup;
        this.programs = programs;
        this.rounds = new LeakRounds(runner, programs);
    }

    public CounterReading rerunAndMeasureGrowth() {
        CounterReading crash = rounds.runFirstRound();
        if (crash != null) {
            return crash;
        }
        return measureGrowthAfterRun();
    }

    /** Can suggest a leak, but not prove one. The caller must just have run the first round after a reset. */
    public CounterReading measureGrowthAfterRun() {
        return driftAfterFirstRound(QUICK_READINGS, LeakCounter::needsRepetition);
    }

    /**
     * The caller must just have run the first round after a reset.
     *
     * @param needsRepetition the rounds stop once all these counters have stood still
     */
    CounterReading driftAfterFirstRound(int maxReadings, Predicate<LeakCounter> needsRepetition) {
        CounterReading first = rounds.readCounters();
        if (first.crash() != null) {
            return first;
        }
        // The baseline is a kernel that has run no calls. Unless it is cached, measuring it resets the VM.
        Call baselineSetup = baselineSetup();
        boolean baselineResetsVm = !countersBySetup.containsKey(baselineSetup);
        Usage baseline = countersWithoutCalls(baselineSetup);
        Usage drift = withoutHarmlessCounters(first.usage().since(baseline));
        if (maxReadings <= 1 || !hasAnyCounter(drift, needsRepetition)) {
            return CounterReading.of(drift);
        }
        if (baselineResetsVm) {
            runner.withoutAccounting(rounds::runFirstRoundAndRead);
        }
        return takeFurtherReadings(drift, maxReadings, needsRepetition);
    }

    /** Turns zswap on if a program does, since the first use of zswap creates its pool, which is no leak. */
    private Call baselineSetup() {
        boolean usesZswap = programs.stream().anyMatch(program -> program.uses(Arg.ZSWAP));
        return rounds.setupWhileReading().with(Arg.ZSWAP, usesZswap);
    }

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

    private CounterReading takeFurtherReadings(
            Usage firstDrift, int maxReadings, Predicate<LeakCounter> needsRepetition) {
        // The first reading has itself allocated memory, such as inodes, so read again for a fair start.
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

    /** Returns each program that moves one of these counters, or crashes, in one round after a reset. */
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

    /** Resets the VM. After {@code fillingRounds} a cache is full, whereas a leak keeps growing. */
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

    /** Resets the VM unless the counters are cached. */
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

    /**
     * Runs rounds, each program once in each, and reads the leak counters. After a crash, a reading holds the crash.
     */
    private static final class LeakRounds {
        private final Runner runner;
        private final List<Program> programs;

        private final Call lastSetup;

        LeakRounds(Runner runner, List<Program> programs) {
            this.runner = runner;
            this.programs = programs;
            this.lastSetup = programs.getLast().setup();
        }

        /** Resets the VM first. Returns null if the kernel survives. */
        @Nullable
        CounterReading runFirstRound() {
            runner.reset(programs.getFirst().setup());
            return runRound(/* roundsSoFar= */ 0);
        }

        CounterReading runFirstRoundAndRead() {
            CounterReading crashReading = runFirstRound();
            return crashReading == null ? readCounters() : crashReading;
        }

        /** The VM must have run {@code roundsSoFar} rounds since its boot. */
        CounterReading runRoundsAndRead(int roundsSoFar, int rounds) {
            for (int round = 0; round < rounds; round++) {
                CounterReading crashReading = runRound(roundsSoFar + round);
                if (crashReading != null) {
                    return crashReading;
                }
            }
            return readCounters();
        }

        /** Returns null if the kernel survives. {@code roundsSoFar} is only for listing the programs before a crash. */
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

        CounterReading readCounters() {
            return readCountersAfter(lastSetup);
        }

        CounterReading readCountersAfter(Call setup) {
            return CounterReader.settleAndRead(runner, setupThatUndoes(setup));
        }

        Call setupWhileReading() {
            return setupThatUndoes(lastSetup);
        }

        /** The swap device stays, since a swapoff would free leaked MTE tags, and so hide their leak. */
        static Call setupThatUndoes(Call setup) {
            return Runner.bootSetup(setup).with(Arg.SWAP, setup.get(Arg.SWAP));
        }
    }
}
