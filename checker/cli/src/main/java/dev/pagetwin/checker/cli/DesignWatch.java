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
 * {@code check --watch}: checks a design again at each save, until Ctrl-C. Each round loads the design anew. The rounds
 * share only the JVM's compiled code, which is what makes them fast, and the steps of the last failure.
 */
final class DesignWatch {
    /** How long a cancelled round gets to end. Only a design that is stuck inside the JDK needs more. */
    private static final Duration PATIENCE = Duration.ofSeconds(5);

    /** The check of one version of the design. */
    @FunctionalInterface
    interface Check {
        /**
         * @param version has the compiled design, and serves only this round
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
     * Watches until the command is stopped. Returns the exit code of the last finished round, or 3 if there is none.
     */
    int follow() {
        command.pollsStop();
        // Java would else go on reading a jar as it was when it was first opened.
        URLConnection.setDefaultUseCaches("jar", false);
        DesignSaves saves = new DesignSaves(designs.watchedPaths());
        while (true) {
            boolean finished = round(saves);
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

    /** Returns false if the round was cancelled. An error that would end the command is only printed. */
    private boolean round(DesignSaves saves) {
        List<String> unwritten = command.root().unwritten();
        JvmSettings settings = new JvmSettings();
        // A cancelled round may outlive its turn. What it then compiles must not reach a later round.
        DesignOptions version = designs.unloadedCopy();
        saves.beginRound();
        try {
            int code = reporting.applyAsInt(context -> compileAndCheck(version, saves, context));
            exitCode = unwritten.isEmpty() ? code : ExitCode.BAD_INPUT;
            return true;
        } catch (Cancelled e) {
            return false;
        } catch (RuntimeException | Error e) {
            exitCode = Main.failed(command.root(), command.err(), e);
            return true;
        } finally {
            command.out().flush();
            unwritten.forEach(error -> printLine("pagetwin: " + error));
            unwritten.clear();
            version.unload();
            Thrown.forgetPlaces();
            settings.restore();
        }
    }

    private RunResult compileAndCheck(DesignOptions version, DesignSaves saves, RunContext context) {
        RunResult result;
        try {
            version.compile(context.progress(), saves::followSources);
            result = checkUntilSave(version, saves, context);
        } catch (RuntimeException | Error e) {
            // The error may come from a file that was half written.
            throw isOvertaken(saves) ? new Cancelled() : Thrown.rethrow(e);
        }
        Path written = result.tests().stream()
                .filter(context::fails)
                .map(TestResult::counterexample)
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
        if (isOvertaken(saves)) {
            throw cancelled(written);
        }
        lastFailure = written == null ? null : CexFiles.read(written).counterexample();
        return result;
    }

    private boolean isOvertaken(DesignSaves saves) {
        return command.stop().requested() || saves.hasChanged();
    }

    private Cancelled cancelled(@Nullable Path written) {
        if (written != null) {
            printLine("watch: the cancelled search has written " + written + ", which may not be fully shrunk");
        }
        return new Cancelled();
    }

    /** Checks on another thread, and asks that to stop at a save. */
    private RunResult checkUntilSave(DesignOptions version, DesignSaves saves, RunContext context) {
        AtomicBoolean cancel = new AtomicBoolean();
        Counterexample replayed = lastFailure;
        FutureTask<RunResult> task = new FutureTask<>(() -> check.run(version, replayed, context.withStop(cancel::get)));
        Thread thread = new Thread(task, "round");
        thread.setDaemon(true);
        thread.start();
        RunResult result = null;
        while (result == null && !isOvertaken(saves)) {
            result = resultWithin(DesignSaves.INTERVAL, task);
        }
        if (result == null) {
            cancel.set(true);
            result = resultWithin(PATIENCE, task);
        }
        if (result == null) {
            printLine("watch: the cancelled search does not stop, and keeps a CPU busy; look for an endless loop");
            throw new Cancelled();
        }
        return result;
    }

    /** Null if the task is still running. Throws what the task has thrown. */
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
