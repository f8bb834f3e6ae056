package dev.pagetwin.checker.linux.cli;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;

/** Runs the files of {@code pagetwin linux run} on its target: once, or with {@code --watch} after each save. */
interface TestRunner extends AutoCloseable {
    @FunctionalInterface
    interface Reporter {
        int report(Function<RunContext, RunResult> work);
    }

    int run(List<Path> files);

    /** Opens the target, so that a wrong option, which no save can correct, ends the command at once. */
    void prepareToWatch();

    /** Releases the target. A later run opens it again. */
    @Override
    default void close() {}
}
