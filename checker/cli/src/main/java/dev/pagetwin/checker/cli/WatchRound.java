package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.options.DesignOptions;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.guard.CaughtExceptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One round of {@code check --watch}. The check runs on another thread, while the caller polls the files. A save or
 * Ctrl-C ends the round with {@link Cancelled}.
 */
final class WatchRound {
    /** A cancelled check stops much sooner, unless the design is stuck in a method of the JDK. */
    private static final Duration CANCEL_TIMEOUT = Duration.ofSeconds(5);

    @FunctionalInterface
    interface Check {
        RunResult run(DesignOptions design, @Nullable Counterexample lastFailure, RunContext context);
    }

    record Finished(RunResult result, @Nullable Path counterexampleFile) {}

    static final class Cancelled extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    private final Command command;
    private final DesignOptions design;
    private final DesignSaves saves;
    private final Check check;

    WatchRound(Command command, DesignOptions design, DesignSaves saves, Check check) {
        this.command = command;
        this.design = design;
        this.saves = saves;
        this.check = check;
    }

    /** @throws Cancelled if the user has saved again or pressed Ctrl-C meanwhile */
    Finished run(@Nullable Counterexample lastFailure, RunContext context) {
        RunResult result;
        try {
            // The compiler may find further source files, whose directories are then watched too.
            design.compileIfJavaFile(context.progress(), saves::watchSourceDirectory);
            result = checkOnOtherThread(lastFailure, context);
        } catch (RuntimeException | Error e) {
            // If a file has changed meanwhile, the error may come from a half-written file.
            if (shouldCancel()) {
                throw new Cancelled();
            }
            throw CaughtExceptions.rethrow(e);
        }
        Path counterexampleFile = firstCounterexampleFile(result, context);
        if (shouldCancel()) {
            if (counterexampleFile != null) {
                warn("watch: the cancelled search has written " + counterexampleFile
                        + ", which may not be fully shrunk");
            }
            throw new Cancelled();
        }
        return new Finished(result, counterexampleFile);
    }

    private boolean shouldCancel() {
        return command.stop().shouldStop() || saves.hasChanged();
    }

    private RunResult checkOnOtherThread(@Nullable Counterexample lastFailure, RunContext context) {
        AtomicBoolean stopEarly = new AtomicBoolean();
        FutureTask<RunResult> task =
                new FutureTask<>(() -> check.run(design, lastFailure, context.withStop(stopEarly::get)));
        Thread thread = new Thread(task, "round");
        thread.setDaemon(true);
        thread.start();
        while (!shouldCancel()) {
            RunResult result = resultWithin(DesignSaves.POLL_INTERVAL, task);
            if (result != null) {
                return result;
            }
        }
        stopEarly.set(true);
        RunResult partialResult = resultWithin(CANCEL_TIMEOUT, task);
        if (partialResult == null) {
            warn("watch: the cancelled search does not stop, and keeps a CPU busy; look for an endless loop");
            throw new Cancelled();
        }
        return partialResult;
    }

    private static @Nullable RunResult resultWithin(Duration time, FutureTask<RunResult> task) {
        try {
            return task.get(time.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException stillRunning) {
            return null;
        } catch (ExecutionException e) {
            throw CaughtExceptions.rethrow(Objects.requireNonNullElse(e.getCause(), e));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }

    private static @Nullable Path firstCounterexampleFile(RunResult result, RunContext context) {
        return result.tests().stream()
                .filter(context::failsRun)
                .map(TestResult::counterexample)
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
    }

    private void warn(String line) {
        command.err().println(Output.oneLine(line));
        command.err().flush();
    }
}
