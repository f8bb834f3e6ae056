package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.observe.Usage;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Repeats a list of test programs for a {@link LeakDetector}, and reads the kernel's leak counters, such as the number
 * of objects in a slab cache. A <i>round</i> runs each program once. If the kernel crashes, the result holds the crash
 * instead of the counters.
 */
final class LeakRounds {
    private final Runner runner;
    private final List<Program> programs;

    /** The setup (the settings, such as the swap device) of the last program. */
    private final Call lastSetup;

    LeakRounds(Runner runner, List<Program> programs) {
        this.runner = runner;
        this.programs = programs;
        this.lastSetup = programs.getLast().setup();
    }

    /** Resets the VM and runs a round. Returns a reading with the crash, or null if the kernel survives. */
    @Nullable
    CounterReading runFirstRound() {
        runner.reset(programs.getFirst().setup());
        return runRound(/* roundsSoFar= */ 0);
    }

    /** Resets the VM, runs a round, and reads the counters. */
    CounterReading runFirstRoundAndRead() {
        CounterReading crashReading = runFirstRound();
        return crashReading == null ? readCounters() : crashReading;
    }

    /** Runs more rounds in a VM that has run {@code roundsSoFar} since its boot, and reads the counters. */
    CounterReading runRoundsAndRead(int roundsSoFar, int rounds) {
        for (int round = 0; round < rounds; round++) {
            CounterReading crashReading = runRound(roundsSoFar + round);
            if (crashReading != null) {
                return crashReading;
            }
        }
        return readCounters();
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

    /** Reads the counters after a round. */
    CounterReading readCounters() {
        return readCountersAfter(lastSetup);
    }

    /** Undoes the settings of the program that has just run with this setup, and reads the counters. */
    CounterReading readCountersAfter(Call setup) {
        return CounterReader.settleAndRead(runner, setupThatUndoes(setup));
    }

    /** The settings that are in force while the counters are read after a round. */
    Call setupWhileReading() {
        return setupThatUndoes(lastSetup);
    }

    /**
     * The setup that undoes a program's settings. The swap device stays, since a swapoff would free leaked MTE tags,
     * and so hide their leak.
     */
    static Call setupThatUndoes(Call setup) {
        return Runner.bootSetup(setup).with(Arg.SWAP, setup.get(Arg.SWAP));
    }
}
