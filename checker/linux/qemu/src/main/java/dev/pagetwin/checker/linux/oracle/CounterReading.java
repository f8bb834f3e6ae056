package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.observe.Usage;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The leak counters' values or drifts, or else a crash.
 *
 * @param programsUntilCrash all programs since the boot if one has crashed the kernel; else empty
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
