package dev.pagetwin.checker.linux.cli;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;

/** Runs the files of {@code pagetwin linux run} on its target: once, or with {@code --watch} after each save. */
interface TestRunner extends AutoCloseable {
    /** Does some work, prints its report, and returns its exit code. */
    @FunctionalInterface
    interface Reporter {
        int report(Function<RunContext, RunResult> work);
    }

    /** Runs these tests, prints their report, and returns the exit code. */
    int run(List<Path> files);

    /**
     * Opens the target before {@code --watch} starts. Saving a file cannot correct an option, so a wrong one must end
     * the command here.
     */
    void prepareToWatch();

    /** Releases the target. A later run opens it again. */
    @Override
    default void close() {}
}
