package dev.pagetwin.checker.linux.cli.watch;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.options.Reports;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.stop.Unsupported;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.ToIntFunction;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The loop of {@code run --watch}. A saved test runs again. After a change of the kernel, all tests do. */
public final class Watch {
    /**
     * {@code kernelFiles} are the config and the series or, without a tree, the images, packages and build directories.
     */
    public record Inputs(List<Path> tests, @Nullable Path tree, List<Path> kernelFiles) {}

    private final Command command;
    private final ToIntFunction<List<Path>> runTests;
    private final Runnable closeKernel;

    /** The tests of a run that did not pass, whose exit code does not tell which of them is the cause. */
    private final Set<Path> unsettledTests = new HashSet<>();

    private int exitCode = ExitCode.INCONCLUSIVE;

    public Watch(Command command, ToIntFunction<List<Path>> runTests, Runnable closeKernel) {
        this.command = command;
        this.runTests = runTests;
        this.closeKernel = closeKernel;
    }

    /**
     * Returns the exit code of the last run.
     *
     * @throws BadInput if an input cannot be watched
     */
    public int follow(Inputs inputs) {
        inputs.tests().forEach(Watch::rejectStream);
        inputs.kernelFiles().forEach(Watch::rejectStream);
        command.stopGracefullyOnSignal();
        try (Saves saves = new Saves(inputs)) {
            saves.start();
            runArguments(inputs.tests(), saves.tests());
            for (Saves.Changes changes = await(saves); changes != null; changes = await(saves)) {
                runAfterSave(changes, inputs.tests(), saves.tests());
            }
        }
        return exitCode;
    }

    private static void rejectStream(Path path) {
        boolean isPipeOrDevice = Files.exists(path) && !Files.isRegularFile(path) && !Files.isDirectory(path);
        if (path.toString().equals("-") || isPipeOrDevice) {
            throw new BadInput("--watch: " + path + " can be read only once; save it to a file");
        }
    }

    private Saves.@Nullable Changes await(Saves saves) {
        if (!command.stop().shouldStop()) {
            printLine("watch: waiting for a save; Ctrl-C ends");
        }
        return saves.await(command.stop());
    }

    /**
     * If another test may still fail, all tests follow, so that the exit code and the reports have that failure. That
     * is a second run, since a test that does not build would end the first and hide the saved test's result.
     */
    private void runAfterSave(Saves.Changes changes, List<Path> arguments, List<Path> allTests) {
        List<Path> saved = changes.tests();
        boolean kernelHasChanged = !changes.kernelFiles().isEmpty();
        printLine("");
        printLine("watch: " + abbreviate(kernelHasChanged ? changes.kernelFiles() : saved) + " changed");
        if (kernelHasChanged) {
            closeKernel.run();
        } else if (!saved.containsAll(allTests)) {
            runArguments(/* arguments= */ saved, saved);
            boolean wasInterrupted = command.stop().shouldStop() && exitCode != ExitCode.PASS;
            if (wasInterrupted || saved.containsAll(unsettledTests)) {
                return;
            }
            printLine("watch: an earlier run did not pass, so all tests run");
        }
        unsettledTests.clear();
        runArguments(arguments, allTests);
    }

    /** Only prints an error that would normally end the command. */
    private void runArguments(List<Path> arguments, List<Path> tests) {
        // Write errors are normally printed at exit. Here they are printed and cleared after each run.
        List<String> errors = command.root().outputErrors();
        try {
            int code = runTests.applyAsInt(arguments);
            exitCode = errors.isEmpty() ? code : ExitCode.BAD_INPUT;
        } catch (BadInput | SetupException | Unsupported e) {
            exitCode = e instanceof Unsupported ? ExitCode.INCONCLUSIVE : ExitCode.BAD_INPUT;
            String.valueOf(e.getMessage()).lines().forEach(errors::add);
            List<String> args = command.commandLine().getParseResult().originalArgs();
            Reports.writeWithoutResult(args.toArray(String[]::new), String.valueOf(e.getMessage()));
        }
        if (exitCode == ExitCode.PASS) {
            tests.forEach(unsettledTests::remove);
        } else {
            unsettledTests.addAll(tests);
        }
        command.out().flush();
        errors.forEach(error -> printLine("pagetwin: " + error));
        errors.clear();
    }

    private static String abbreviate(Collection<Path> files) {
        return files.iterator().next() + (files.size() == 1 ? "" : " and " + (files.size() - 1) + " more");
    }

    private void printLine(String line) {
        command.err().println(Output.oneLine(line));
        command.err().flush();
    }
}
