package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.observe.Usage;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The result of reading the kernel's leak counters: their values or how far they have moved, or else a crash.
 *
 * @param usage the amount for each counter; empty after a crash
 * @param crash a crash while the programs were repeated or the counters read, or null
 * @param programsUntilCrash if a program has crashed the kernel, all programs that have run since the boot; else empty
 */
public record CounterReading(Usage usage, @Nullable Failure crash, List<Program> programsUntilCrash) {
    static CounterReading of(Usage usage) {
        return new CounterReading(usage, /* crash= */ null, List.of());
    }

    /** The result of a crash while none of the repeated programs was running. */
    static CounterReading ofCrash(@Nullable Failure crash) {
        return new CounterReading(Usage.NONE, crash, List.of());
    }
}
