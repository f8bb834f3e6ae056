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
import dev.pagetwin.checker.model.guard.Thrown;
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
 * <p>Rounds share only two things. The code that the JIT compiler has optimised makes later rounds fast. The last
 * failure is kept, so that the next round can replay it first.
 */
final class DesignWatch {
    /** How long a cancelled round gets to end. Only a design that is stuck inside the JDK needs more. */
    private static final Duration CANCEL_TIMEOUT = Duration.ofSeconds(5);

    /** The check of one version of the design. */
    @FunctionalInterface
    interface Check {
        /**
         * @param version this round's own copy of the options, which holds the compiled design
         * @param lastFailure the counterexample to replay first, or null
         */
        RunResult run(DesignOptions version, @Nullable Counterexample lastFailure, RunContext context);
    }

    /** Ends a round without a report. */
    private static final class Cancelled extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    private final Command command;
    private final DesignOptions designs;
    private final Check check;
    private final ToIntFunction<Function<RunContext, RunResult>> reporting;

    private @Nullable Counterexample lastFailure;
    /** The exit code of the last round that finished. */
    private int exitCode = ExitCode.INCONCLUSIVE;

    /** @param reporting runs some work, prints and writes its reports, and returns its exit code */
    DesignWatch(
            Command command,
            DesignOptions designs,
            Check check,
            ToIntFunction<Function<RunContext, RunResult>> reporting) {
        this.command = command;
        this.designs = designs;
        this.check = check;
        this.reporting = reporting;
    }

    /**
     * Watches until the command is stopped. Returns the exit code of the last finished round, or INCONCLUSIVE if no
     * round has finished.
     */
    int follow() {
        // Let Ctrl-C set the stop flag instead of ending the JVM.
        command.pollsStop();
        // With the cache on, Java would keep reading the old contents of a jar that has been rebuilt.
        URLConnection.setDefaultUseCaches("jar", /* defaultVal= */ false);
        DesignSaves saves = new DesignSaves(designs.watchedPaths());
        while (true) {
            boolean finished = runRound(saves);
            if (finished && !command.stop().requested()) {
                printLine("watch: waiting for a save; Ctrl-C ends");
            }
            List<String> changed = saves.await(command.stop());
            if (command.stop().requested()) {
                return exitCode;
            }
            printLine("");
            printLine("watch: " + Phrases.first(1, changed) + " changed");
        }
    }

    /**
     * Runs and reports one round, and returns false if it was cancelled. An error that would end {@code check} without
     * {@code --watch}, such as a compile error, is only printed here, so that the user can correct it.
     */
    private boolean runRound(DesignSaves saves) {
        // A live list: the round adds a message to it for each file that cannot be written.
        List<String> writeErrors = command.root().unwritten();
        // A snapshot of the JVM's global settings, which the design may change.
        JvmSettings settings = new JvmSettings();
        // Each round has its own copy, since the thread of a cancelled round may still be running and compiling.
        DesignOptions version = designs.unloadedCopy();
        saves.beginRound();
        try {
            int code = reporting.applyAsInt(context -> compileAndCheck(version, saves, context));
            exitCode = writeErrors.isEmpty() ? code : ExitCode.BAD_INPUT;
            return true;
        } catch (Cancelled e) {
            return false;
        } catch (RuntimeException | Error e) {
            exitCode = Main.failed(command.root(), command.err(), e);
            return true;
        } finally {
            command.out().flush();
            writeErrors.forEach(error -> printLine("pagetwin: " + error));
            writeErrors.clear();
            version.unload();
            // Drop what was remembered about the exceptions of this version of the design.
            Thrown.forgetPlaces();
            settings.restore();
        }
    }

    /** Returns the round's result, and remembers its failure for the next round. May throw {@link Cancelled}. */
    private RunResult compileAndCheck(DesignOptions version, DesignSaves saves, RunContext context) {
        RunResult result;
        try {
            version.compile(context.progress(), saves::followSources);
            result = checkUntilSave(version, saves, context);
        } catch (RuntimeException | Error e) {
            // The error may come from a file that was half written.
            if (isStoppedOrOutdated(saves)) {
                throw new Cancelled();
            }
            throw Thrown.rethrow(e);
        }
        Path counterexampleFile = result.tests().stream()
                .filter(context::fails)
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
        return command.stop().requested() || saves.hasChanged();
    }

    private Cancelled announceCancellation(@Nullable Path counterexampleFile) {
        if (counterexampleFile != null) {
            printLine("watch: the cancelled search has written " + counterexampleFile
                    + ", which may not be fully shrunk");
        }
        return new Cancelled();
    }

    /** Runs the check on another thread, and asks it to stop early at a save or at Ctrl-C. */
    private RunResult checkUntilSave(DesignOptions version, DesignSaves saves, RunContext context) {
        AtomicBoolean cancel = new AtomicBoolean();
        Counterexample replayed = lastFailure;
        FutureTask<RunResult> task =
                new FutureTask<>(() -> check.run(version, replayed, context.withStop(cancel::get)));
        Thread thread = new Thread(task, "round");
        thread.setDaemon(true);
        thread.start();
        RunResult result = null;
        while (result == null && !isStoppedOrOutdated(saves)) {
            result = resultWithin(DesignSaves.INTERVAL, task);
        }
        if (result == null) {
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
            throw Thrown.rethrow(Objects.requireNonNullElse(e.getCause(), e));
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
