package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.observe.Usage;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Runs rounds, each program once in each, and reads the leak counters. After a crash, a reading holds the crash. */
final class LeakRounds {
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
