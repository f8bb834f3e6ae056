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

/**
 * The loop of {@code run --watch}: runs the tests, waits for the user to save a file, and runs tests again, until
 * Ctrl-C. If the user saves a test, that test runs again. If a file of the kernel changes, the kernel is loaded again
 * and all tests run. {@link Saves} detects the changes.
 */
public final class Watch {
    /**
     * The files to follow.
     *
     * @param tests the arguments of {@code run}
     * @param tree the source tree of {@code --tree}, or null
     * @param kernelFiles with a tree, the config and the patch series; without a tree, the kernel images, packages and
     *     build directories
     */
    public record Inputs(List<Path> tests, @Nullable Path tree, List<Path> kernelFiles) {}

    private final Command command;
    private final ToIntFunction<List<Path>> runTests;
    private final Runnable closeKernel;

    /** The tests whose last run did not pass as a whole. Its exit code does not tell which of them is the cause. */
    private final Set<Path> unsettledTests = new HashSet<>();

    private int exitCode = ExitCode.INCONCLUSIVE;

    /**
     * @param runTests runs tests, prints their report, and returns its exit code
     * @param closeKernel makes the next run read the kernel's files again
     */
    public Watch(Command command, ToIntFunction<List<Path>> runTests, Runnable closeKernel) {
        this.command = command;
        this.runTests = runTests;
        this.closeKernel = closeKernel;
    }

    /**
     * Watches until the command is stopped, and returns the exit code of the last run.
     *
     * @throws BadInput if an input cannot be watched
     */
    public int follow(Inputs inputs) {
        inputs.tests().forEach(Watch::rejectStream);
        inputs.kernelFiles().forEach(Watch::rejectStream);
        // From now on, Ctrl-C only sets command.stop(), which the loop below polls.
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
     * Runs the tests that a save affects. If another test may still fail, all tests follow, so that the exit code and
     * the reports have that failure. These are two separate runs, because a test that does not build ends a whole run
     * with an error, and would hide the result of the test that the user has just saved.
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

    /**
     * Runs tests, and records the exit code. An error that would normally end the command is only printed.
     *
     * @param arguments the files and directories to run
     * @param tests {@code arguments}, with each directory replaced by its tests
     */
    private void runArguments(List<Path> arguments, List<Path> tests) {
        // The run adds a message to this shared list if it cannot write an output file. pagetwin normally prints the
        // list at exit. In watch mode, we print and clear it after each run.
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
