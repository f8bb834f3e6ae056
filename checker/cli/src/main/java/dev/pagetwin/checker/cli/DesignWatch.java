package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.options.DesignOptions;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.guard.ThrowSites;
import java.net.URLConnection;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Implements {@code check --watch}, which checks the user's design (the Java implementation under test) again at each
 * save, until Ctrl-C. One such check is a {@link WatchRound}. This class runs a round, reports its result, cleans up,
 * and waits for the next save.
 *
 * <p>All rounds run in the same JVM, so that later rounds profit from the JIT compiler. The only state that a round
 * passes on is its failure. The next round replays that failure first, to show quickly whether it is fixed.
 */
final class DesignWatch {
    /** Reports the result of a round, as {@code check} does without {@code --watch}. */
    @FunctionalInterface
    interface Reporter {
        /** Runs the work, prints its result, writes the report files, and returns the exit code. */
        int runAndReport(Function<RunContext, RunResult> work);
    }

    private final Command command;
    private final DesignOptions designOptions;
    private final WatchRound.Check check;
    private final Reporter reporter;

    /** The counterexample that the last completed check has found, or null if it has found none. */
    private @Nullable Counterexample lastFailure;

    /** The exit code of the last round that was not cancelled. */
    private int exitCode = ExitCode.INCONCLUSIVE;

    DesignWatch(Command command, DesignOptions designOptions, WatchRound.Check check, Reporter reporter) {
        this.command = command;
        this.designOptions = designOptions;
        this.check = check;
        this.reporter = reporter;
    }

    /** Watches until Ctrl-C. Returns the exit code of the last finished round, or INCONCLUSIVE if none has finished. */
    int watchUntilStopped() {
        command.stopGracefullyOnSignal();
        // With the cache on, Java would keep reading the old contents of a jar that has been rebuilt.
        URLConnection.setDefaultUseCaches("jar", /* defaultVal= */ false);
        DesignSaves saves = new DesignSaves(designOptions.watchedPaths());
        while (true) {
            boolean hasFinished = runRound(saves);
            if (hasFinished && !command.stop().shouldStop()) {
                printLine("watch: waiting for a save; Ctrl-C ends");
            }
            // If a save has cancelled the round, that save counts, so this returns soon.
            List<String> changedFiles = saves.awaitSave(command.stop());
            if (command.stop().shouldStop()) {
                return exitCode;
            }
            printLine("");
            // Prints, for example, "watch: MyTags.java and 2 more changed".
            printLine("watch: " + Phrases.first(/* limit= */ 1, changedFiles) + " changed");
        }
    }

    /**
     * Runs and reports one round, and returns false if it was cancelled. An error, such as a compile error, is printed
     * but does not end the command, so that the user can correct it.
     */
    private boolean runRound(DesignSaves saves) {
        // The design may change the JVM's global settings, such as the locale.
        JvmSettings settingsBefore = new JvmSettings();
        // The options also hold the compiled design. Each round has its own copy, since the thread of a cancelled round
        // may still be using the previous copy.
        DesignOptions design = designOptions.unloadedCopy();
        WatchRound round = new WatchRound(command, design, saves, check);
        saves.beginRound();
        try {
            int code = reporter.runAndReport(context -> runAndRememberFailure(round, context));
            boolean allFilesWritten = command.root().outputErrors().isEmpty();
            exitCode = allFilesWritten ? code : ExitCode.BAD_INPUT;
            return true;
        } catch (WatchRound.Cancelled _) {
            return false;
        } catch (RuntimeException | Error e) {
            exitCode = Main.reportError(command.root(), command.err(), e);
            return true;
        } finally {
            command.out().flush();
            printAndClearWriteErrors();
            design.unload();
            // pagetwin remembers the source lines at which the design has thrown. An edit makes them out of date.
            ThrowSites.forgetAll();
            settingsBefore.restore();
        }
    }

    private RunResult runAndRememberFailure(WatchRound round, RunContext context) {
        WatchRound.Finished finished = round.run(lastFailure, context);
        Path file = finished.counterexampleFile();
        lastFailure = file == null ? null : CexFiles.read(file).counterexample();
        return finished.result();
    }

    /** Says which files this round has failed to write. Without {@code --watch}, that is printed only at exit. */
    private void printAndClearWriteErrors() {
        List<String> writeErrors = command.root().outputErrors();
        writeErrors.forEach(error -> printLine("pagetwin: " + error));
        writeErrors.clear();
    }

    private void printLine(String line) {
        command.err().println(Output.oneLine(line));
        command.err().flush();
    }
}
