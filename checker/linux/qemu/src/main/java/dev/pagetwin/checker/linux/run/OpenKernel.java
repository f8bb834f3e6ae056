package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;

/** A kernel that stays booted from its first run until it is closed. No run affects another. Not thread-safe. */
public interface OpenKernel extends AutoCloseable {
    /** Throws as the commands of {@link WholeKernel} do, and can be used again after that. */
    RunResult run(UserTests tests, RunContext context);

    @Override
    void close();
}
