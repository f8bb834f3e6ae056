package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;

/**
 * A kernel that is booted at its first run, after a build if needed, and stays booted until it is closed. No run
 * affects the result of another. Not thread-safe.
 */
public interface OpenKernel extends AutoCloseable {
    /**
     * Runs the user's tests and nothing else. Throws as the commands of {@link WholeKernel} do, and can be used again
     * after that.
     */
    RunResult run(UserTests tests, RunContext context);

    @Override
    void close();
}
