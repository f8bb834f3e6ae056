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
import java.io.PrintStream;
import java.net.URLConnection;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Properties;
import java.util.TimeZone;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Implements {@code check --watch}. All rounds share a JVM, to profit from the JIT compiler. A round passes on only its
 * failure, which the next replays first, to show quickly whether it is fixed.
 */
final class DesignWatch {
    @FunctionalInterface
    interface Reporter {
        int runAndReport(Function<RunContext, RunResult> work);
    }

    private final Command command;
    private final DesignOptions designOptions;
    private final WatchRound.Check check;
    private final Reporter reporter;

    private @Nullable Counterexample lastFailure;

    private int exitCode = ExitCode.INCONCLUSIVE;

    DesignWatch(Command command, DesignOptions designOptions, WatchRound.Check check, Reporter reporter) {
        this.command = command;
        this.designOptions = designOptions;
        this.check = check;
        this.reporter = reporter;
    }

    /** Returns the exit code of the last finished round, or INCONCLUSIVE if none has finished. */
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
            printLine("watch: " + Phrases.first(/* limit= */ 1, changedFiles) + " changed");
        }
    }

    /** Returns false if cancelled. An error does not end the command, so that the user can correct it. */
    private boolean runRound(DesignSaves saves) {
        // The design may change the JVM's global settings, such as the locale.
        JvmSettings settingsBefore = new JvmSettings();
        // The options hold the compiled design, which a cancelled round's thread may still be using.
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
            // An edit makes the remembered source lines out of date.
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

    /** Without {@code --watch}, write errors are printed only at exit. */
    private void printAndClearWriteErrors() {
        List<String> writeErrors = command.root().outputErrors();
        writeErrors.forEach(error -> printLine("pagetwin: " + error));
        writeErrors.clear();
    }

    private void printLine(String line) {
        command.err().println(Output.oneLine(line));
        command.err().flush();
    }

    /** A snapshot of the JVM's settings that a design can change, and that would affect the next version of it. */
    private static final class JvmSettings {
        private final Locale locale = Locale.getDefault();
        private final Locale displayLocale = Locale.getDefault(Locale.Category.DISPLAY);
        private final Locale formatLocale = Locale.getDefault(Locale.Category.FORMAT);
        private final TimeZone timeZone = TimeZone.getDefault();
        private final Properties properties =
                (Properties) System.getProperties().clone();
        private final PrintStream out = System.out;
        private final PrintStream err = System.err;

        void restore() {
            Locale.setDefault(locale);
            Locale.setDefault(Locale.Category.DISPLAY, displayLocale);
            Locale.setDefault(Locale.Category.FORMAT, formatLocale);
            TimeZone.setDefault(timeZone);
            System.getProperties().keySet().retainAll(properties.keySet());
            System.getProperties().putAll(properties);
            System.setOut(out);
            System.setErr(err);
        }
    }
}
