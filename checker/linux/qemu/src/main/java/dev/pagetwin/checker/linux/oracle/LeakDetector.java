package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.observe.LeakCounter;
import dev.pagetwin.checker.linux.guest.observe.Usage;
import dev.pagetwin.checker.linux.oracle.Runner.Reading;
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
 * Finds leaks by repeating programs and watching the kernel's leak counters, such as the objects of a slab cache.
 *
 * <p>A <i>reading</i> is one look at all counters, after the kernel has finished its deferred work. A counter
 * <i>drifts</i> if it has moved between two readings. One drift proves nothing, since it may be a cache that fills. So:
 *
 * <ol>
 *   <li>After the first run, the counters are compared with the counters of an <i>idle</i> kernel, which has run only a
 *       setup and no calls.
 *   <li>While some counter drifts, the programs run again, and the counters are read again.
 *   <li>A counter that stands still once is dropped. The counters that remain show a leak.
 * </ol>
 */
final class LeakDetector {
    /**
     * The number of readings in the quick check of a batch of programs. A third reading costs one more run of the
     * batch. That is far less than a needless search for the program that leaks.
     */
    static final int BATCH_READINGS = 3;

    /**
     * How often the programs run before each reading after the first {@link #BATCH_READINGS}.
     *
     * <p>One run could miss a leak on an error path. A program reaches such a path by making its n-th allocation fail
     * ({@code fail-nth}). A reading frees the empty slabs, and leaked objects have filled the other slabs. So the next
     * run must allocate an extra page for a new slab. The n-th allocation is then a different allocation, the error
     * path is not taken, and nothing leaks.
     */
    private static final int RUNS_PER_LATE_READING = 3;

    private final Runner runner;

    /** The counters of an idle kernel, for each setup. */
    private final Map<Call, Usage> idleUsage;

    /** The programs that are repeated. One <i>run</i> executes all of them in their order. */
    private final List<Program> programs;

    /** The setup of the last program, that is its settings, such as the swap device. */
    private final Call lastSetup;

    /**
     * Creates a detector for programs that run one after the other in one boot.
     *
     * @param idleUsage the runner's cache of the counters after a setup alone, to which this detector adds
     */
    LeakDetector(Runner runner, Map<Call, Usage> idleUsage, List<Program> programs) {
        this.runner = runner;
        this.idleUsage = idleUsage;
        this.programs = programs;
        this.lastSetup = programs.get(programs.size() - 1).setup();
    }

    /**
     * Returns the least drift of each counter that has drifted at every reading. The programs must just have run from
     * the initial state.
     *
     * @param readings the most readings to take
     * @param needsConfirmation the programs are repeated only for as long as one of these counters drifts
     */
    Reading drift(int readings, Predicate<LeakCounter> needsConfirmation) {
        Reading first = readAfter(lastSetup);
        if (first.crash() != null) {
            return first;
        }
        // The first use of zswap creates its pool, so the idle kernel must have used zswap too.
        boolean usesZswap = programs.stream().anyMatch(program -> program.uses(Arg.ZSWAP));
        Call idleSetup = neutralSetup(lastSetup).with(Arg.ZSWAP, usesZswap);
        boolean idleReadingResetsVm = !idleUsage.containsKey(idleSetup);
        Usage drift = first.usage().since(usageWhenIdle(idleSetup));
        // Some programs move a counter for good reasons. Drop those counters.
        for (Program program : programs) {
            drift.counters().keySet().removeIf(counter -> !counter.countsWith(program));
        }
        if (readings < 2 || !hasSuspect(drift, needsConfirmation)) {
            return new Reading(drift, /* crash= */ null);
        }
        // Measuring the idle kernel has discarded the state after the first run. Get back to that state.
        if (idleReadingResetsVm) {
            runner.withoutAccounting(this::runAndRead);
        }
        return confirm(drift, readings, needsConfirmation);
    }

    /** Whether one of the counters that have drifted needs further readings. */
    private static boolean hasSuspect(Usage drift, Predicate<LeakCounter> needsConfirmation) {
        return drift.counters().keySet().stream().anyMatch(needsConfirmation);
    }

    /** Takes the readings from the second on, and removes from {@code drift} the counters that come to rest. */
    private Reading confirm(Usage drift, int readings, Predicate<LeakCounter> needsConfirmation) {
        // Changes to this map are changes to the drift that is returned.
        Map<LeakCounter, Long> smallestDrift = drift.counters();
        // The first reading has itself allocated memory, such as the inodes of its files. So read again, to get a fair
        // starting point for the second reading.
        Reading previous = readAfter(lastSetup);
        if (previous.crash() != null) {
            return previous;
        }
        int runsSoFar = 1;
        for (int number = 2; number <= readings && hasSuspect(drift, needsConfirmation); number++) {
            int runs = number <= BATCH_READINGS ? 1 : RUNS_PER_LATE_READING;
            Reading current = repeatAndRead(runsSoFar, runs);
            if (current.crash() != null) {
                return current;
            }
            Map<LeakCounter, Long> latest = current.usage().driftSince(previous.usage());
            // Keep the counters that have moved again, each with the least amount by which it has ever moved.
            smallestDrift.keySet().retainAll(latest.keySet());
            smallestDrift.replaceAll((counter, amount) -> Math.min(amount, latest.getOrDefault(counter, amount)));
            runsSoFar += runs;
            previous = current;
        }
        return new Reading(drift, /* crash= */ null);
    }

    /**
     * Runs the programs from the initial state, and returns each program that has moved one of these counters or
     * crashed the kernel.
     */
    List<Program> suspects(Set<? extends LeakCounter> counters) {
        List<Program> suspects = new ArrayList<>();
        Call firstSetup = programs.get(0).setup();
        Usage before = usageWhenIdle(neutralSetup(firstSetup));
        runner.reset(firstSetup);
        for (Program program : programs) {
            boolean hasCrashed = runner.next(program, /* profile= */ false).crashed();
            Reading reading = hasCrashed ? null : readAfter(program.setup());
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

    /** Whether a counter still drifts once the programs have run {@code runs} times from the initial state. */
    CacheGrowth growthAfter(LeakCounter counter, int runs) {
        runner.reset(programs.get(0).setup());
        Reading filled = repeatAndRead(/* runsSoFar= */ 0, runs);
        if (filled.crash() != null) {
            return CacheGrowth.UNKNOWN;
        }
        Reading later = repeatAndRead(runs, RUNS_PER_LATE_READING);
        if (later.crash() != null) {
            return CacheGrowth.UNKNOWN;
        }
        return later.usage().driftSince(filled.usage()).containsKey(counter)
                ? CacheGrowth.CONTINUES
                : CacheGrowth.STOPS;
    }

    /**
     * Runs the programs once from the initial state. Returns a reading with the crash, or null if the kernel survives.
     */
    @Nullable
    Reading runFromStart() {
        runner.reset(programs.get(0).setup());
        return runOnce(/* runsSoFar= */ 0);
    }

    /** Runs the programs once from the initial state, and reads the counters. */
    private Reading runAndRead() {
        Reading crashReading = runFromStart();
        return crashReading == null ? readAfter(lastSetup) : crashReading;
    }

    /** Runs the programs {@code runs} more times, and reads the counters. */
    private Reading repeatAndRead(int runsSoFar, int runs) {
        for (int run = 0; run < runs; run++) {
            Reading crashReading = runOnce(runsSoFar + run);
            if (crashReading != null) {
                return crashReading;
            }
        }
        return readAfter(lastSetup);
    }

    /**
     * Runs the programs once in the present state. Returns null if the kernel survives. Otherwise returns a reading
     * with the crash, and with every program that has run since the initial state.
     */
    private @Nullable Reading runOnce(int runsSoFar) {
        List<Program> history = new ArrayList<>();
        for (int run = 0; run < runsSoFar; run++) {
            history.addAll(programs);
        }
        for (Program program : programs) {
            history.add(program);
            Outcome outcome = runner.next(program, /* profile= */ false);
            if (outcome.crashed()) {
                return new Reading(Usage.NONE, outcome.failure(), history);
            }
        }
        return null;
    }

    /** Returns the counters after a setup alone. The first call for each setup resets the VM. */
    private Usage usageWhenIdle(Call setup) {
        Usage cached = idleUsage.get(setup);
        if (cached != null) {
            return cached;
        }
        LeakDetector idle = new LeakDetector(runner, idleUsage, List.of(new Program(setup, List.of())));
        Reading reading = runner.withoutAccounting(idle::runAndRead);
        Failure crash = reading.crash();
        if (crash != null) {
            throw new Runner.Crash(crash);
        }
        idleUsage.put(setup, reading.usage());
        return reading.usage();
    }

    /** Takes a reading after a program with this setup has run. */
    private Reading readAfter(Call setup) {
        return runner.readCounters(neutralSetup(setup));
    }

    /**
     * The setup that undoes a program's settings. The swap device stays, since a swapoff would free leaked MTE tags,
     * and so hide their leak.
     */
    private static Call neutralSetup(Call setup) {
        return Runner.bootSettings(setup).with(Arg.SWAP, setup.get(Arg.SWAP));
    }
}
