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
 * One round of {@code check --watch}: compiles the user's design (the Java implementation under test), and checks it.
 * {@link DesignWatch} starts a new round each time the user saves the design.
 *
 * <p>The check runs on another thread, while the calling thread polls the design's files. If the user saves again or
 * presses Ctrl-C, the result is no longer wanted, and the round ends with {@link Cancelled}.
 */
final class WatchRound {
    /**
     * How long to wait for the check's thread after a cancellation. The check normally stops much sooner, unless the
     * design is stuck in a method of the JDK.
     */
    private static final Duration CANCEL_TIMEOUT = Duration.ofSeconds(5);

    /** The check of one version of the design. */
    @FunctionalInterface
    interface Check {
        /**
         * @param design the options that name the design. They also hold its compiled classes
         * @param lastFailure the counterexample to replay first, or null
         */
        RunResult run(DesignOptions design, @Nullable Counterexample lastFailure, RunContext context);
    }

    /** @param counterexampleFile the file to which the check has written its first new failure, or null */
    record Finished(RunResult result, @Nullable Path counterexampleFile) {}

    /** Ends a round without a result. */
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

    /**
     * Compiles and checks the design.
     *
     * @param lastFailure the counterexample to replay first, or null
     * @throws Cancelled if the user has saved again or pressed Ctrl-C meanwhile
     */
    Finished run(@Nullable Counterexample lastFailure, RunContext context) {
        RunResult result;
        try {
            // The compiler may find further source files, whose directories are then watched too.
            design.compileIfJavaFile(context.progress(), saves::watchSourceDirectory);
            result = checkOnOtherThread(lastFailure, context);
        } catch (RuntimeException | Error e) {
            // If a file has changed meanwhile, the error may come from a half-written file. So do not report it.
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

    /** Runs the check and waits for its result. At a save or at Ctrl-C, asks the check to stop early. */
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

    /** Waits for the task's result, and returns null on a timeout. Rethrows an exception of the task. */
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

    /** The first counterexample of a failure that the baseline does not accept, or null. */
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
