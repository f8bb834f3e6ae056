package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.options.DesignOptions;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.guard.CaughtExceptions;
import dev.pagetwin.checker.model.guard.ThrowSites;
import java.net.URLConnection;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Implements {@code check --watch}, which checks the user's design again at each save, until Ctrl-C.
 *
 * <p>A design is the Java implementation under test. One check of it is called a round, and has these steps:
 * <ol>
 *   <li>Compile and load the design afresh.
 *   <li>Run the check on another thread, while this thread polls the design's files.
 *   <li>If a file changes meanwhile, cancel the round, since its result is out of date. Otherwise report the result.
 *   <li>Unload the design, undo its changes to the JVM's settings, and wait for a save.
 * </ol>
 *
 * <p>All rounds run in the same JVM, so that later rounds profit from the JIT compiler. The only state that a round
 * passes on is its failure. The next round replays that failure first, to show quickly whether it is fixed.
 */
final class DesignWatch {
    /**
     * How long to wait for the check's thread after a cancellation. The check normally stops much sooner, unless the
     * design is stuck in a method of the JDK.
     */
    private static final Duration CANCEL_TIMEOUT = Duration.ofSeconds(5);

    /** The check of one version of the design. */
    @FunctionalInterface
    interface Check {
        /**
         * @param roundOptions this round's own copy of the options, which holds the compiled design
         * @param lastFailure the counterexample to replay first, or null
         */
        RunResult run(DesignOptions roundOptions, @Nullable Counterexample lastFailure, RunContext context);
    }

    /** Ends a round without a report. */
    private static final class Cancelled extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    private final Command command;
    /** The options that name the design. Each round works on a copy. */
    private final DesignOptions designOptions;

    private final Check check;
    /** Runs the function that it is given, prints and writes the reports of the result, and returns the exit code. */
    private final ToIntFunction<Function<RunContext, RunResult>> runAndReport;

    /** The counterexample that the last completed check has found, or null if it has found none. */
    private @Nullable Counterexample lastFailure;
    /** The exit code of the last round that finished. */
    private int exitCode = ExitCode.INCONCLUSIVE;

    DesignWatch(
            Command command,
            DesignOptions designOptions,
            Check check,
            ToIntFunction<Function<RunContext, RunResult>> runAndReport) {
        this.command = command;
        this.designOptions = designOptions;
        this.check = check;
        this.runAndReport = runAndReport;
    }

    /**
     * Watches until the command is stopped. Returns the exit code of the last finished round, or INCONCLUSIVE if no
     * round has finished.
     */
    int watchUntilStopped() {
        command.stopGracefullyOnSignal();
        // With the cache on, Java would keep reading the old contents of a jar that has been rebuilt.
        URLConnection.setDefaultUseCaches("jar", /* defaultVal= */ false);
        // Detects saves by polling the design's files.
        DesignSaves saves = new DesignSaves(designOptions.watchedPaths());
        while (true) {
            boolean finished = runRound(saves);
            if (finished && !command.stop().shouldStop()) {
                printLine("watch: waiting for a save; Ctrl-C ends");
            }
            // Wait for a save or Ctrl-C. If a save has cancelled the round, that save counts, so this returns soon.
            List<String> changed = saves.awaitSave(command.stop());
            if (command.stop().shouldStop()) {
                return exitCode;
            }
            printLine("");
            // Prints, for example, "watch: MyTags.java and 2 more changed".
            printLine("watch: " + Phrases.first(/* limit= */ 1, changed) + " changed");
        }
    }

    /**
     * Runs and reports one round, and returns false if it was cancelled. An error, such as a compile error, is printed
     * but does not end the command, so that the user can correct it.
     */
    private boolean runRound(DesignSaves saves) {
        // This is the top-level command's own list. During the round, each failed write of a file adds a message to it.
        List<String> writeErrors = command.root().writeErrors();
        // A snapshot of the JVM's global settings, which the design may change.
        JvmSettings settings = new JvmSettings();
        // Each round has its own copy, since the thread of a cancelled round may still be using the previous copy.
        DesignOptions roundOptions = designOptions.unloadedCopy();
        saves.beginRound();
        try {
            int code = runAndReport.applyAsInt(context -> compileAndCheck(roundOptions, saves, context));
            exitCode = writeErrors.isEmpty() ? code : ExitCode.BAD_INPUT;
            return true;
        } catch (Cancelled e) {
            return false;
        } catch (RuntimeException | Error e) {
            exitCode = Main.reportError(command.root(), command.err(), e);
            return true;
        } finally {
            command.out().flush();
            writeErrors.forEach(error -> printLine("pagetwin: " + error));
            writeErrors.clear();
            roundOptions.unload();
            // pagetwin remembers the source lines at which the design has thrown. An edit makes them out of date.
            ThrowSites.forgetAll();
            settings.restore();
        }
    }

    /** Returns the round's result, and remembers its failure for the next round. May throw {@link Cancelled}. */
    private RunResult compileAndCheck(DesignOptions roundOptions, DesignSaves saves, RunContext context) {
        RunResult result;
        try {
            // The compiler may find further source files, whose directories are then watched too.
            roundOptions.compile(context.progress(), saves::watchSourceDirectory);
            result = checkUntilSave(roundOptions, saves, context);
        } catch (RuntimeException | Error e) {
            // If a file has changed meanwhile, the error may come from a half-written file. So do not report it.
            if (isStoppedOrOutdated(saves)) {
                throw new Cancelled();
            }
            throw CaughtExceptions.rethrow(e);
        }
        // Find the counterexample of the first failing test that has one. The check has written it to a file.
        Path counterexampleFile = result.tests().stream()
                .filter(context::failsRun)
                .map(TestResult::counterexample)
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
        if (isStoppedOrOutdated(saves)) {
            throw announceCancellation(counterexampleFile);
        }
        lastFailure = counterexampleFile == null
                ? null
                : CexFiles.read(counterexampleFile).counterexample();
        return result;
    }

    private boolean isStoppedOrOutdated(DesignSaves saves) {
        return command.stop().shouldStop() || saves.hasChanged();
    }

    /** Warns if the cancelled round has left a counterexample file, and returns the exception that ends the round. */
    private Cancelled announceCancellation(@Nullable Path counterexampleFile) {
        if (counterexampleFile != null) {
            printLine("watch: the cancelled search has written " + counterexampleFile
                    + ", which may not be fully shrunk");
        }
        return new Cancelled();
    }

    /** Runs the check on another thread, and asks it to stop early at a save or at Ctrl-C. */
    private RunResult checkUntilSave(DesignOptions roundOptions, DesignSaves saves, RunContext context) {
        AtomicBoolean cancel = new AtomicBoolean();
        Counterexample failureToReplay = lastFailure;
        FutureTask<RunResult> task =
                new FutureTask<>(() -> check.run(roundOptions, failureToReplay, context.withStop(cancel::get)));
        Thread thread = new Thread(task, "round");
        thread.setDaemon(true);
        thread.start();
        RunResult result = null;
        // Wait for the result in short intervals, and look for a save in between.
        while (result == null && !isStoppedOrOutdated(saves)) {
            result = resultWithin(DesignSaves.POLL_INTERVAL, task);
        }
        if (result == null) {
            // A save or Ctrl-C came first. Ask the check to stop, and give it time to do so.
            cancel.set(true);
            result = resultWithin(CANCEL_TIMEOUT, task);
        }
        if (result == null) {
            printLine("watch: the cancelled search does not stop, and keeps a CPU busy; look for an endless loop");
            throw new Cancelled();
        }
        return result;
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

    private void printLine(String line) {
        command.err().println(Output.oneLine(line));
        command.err().flush();
    }
}
