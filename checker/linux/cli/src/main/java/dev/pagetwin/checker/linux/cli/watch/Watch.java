package dev.pagetwin.checker.linux.cli.watch;

import dev.pagetwin.checker.cli.options.Command;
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

/** Runs tests, and again whenever they or their kernel change, until the user interrupts. */
public final class Watch {
    /**
     * The files to follow.
     *
     * @param tests the arguments of {@code run}
     * @param tree the source tree of {@code --tree}, or null
     * @param kernelFiles with a tree, its config and its series; else images, packages and build trees
     */
    public record Inputs(List<Path> tests, @Nullable Path tree, List<Path> kernelFiles) {}

    private final Command command;
    private final ToIntFunction<List<Path>> runTests;
    private final Runnable closeKernel;
    /** The tests of runs that ended in a mistake, which may have been in another file. */
    private final Set<Path> unanswered = new HashSet<>();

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
        command.pollsStop();
        try (Saves saves = new Saves(inputs)) {
            saves.start();
            run(inputs.tests(), saves.tests());
            for (Saves.Saved saved = await(saves); saved != null; saved = await(saves)) {
                answer(saved, saves.tests());
            }
        }
        return exitCode;
    }

    private static void rejectStream(Path path) {
        if (path.toString().equals("-")
                || Files.exists(path) && !Files.isRegularFile(path) && !Files.isDirectory(path)) {
            throw new BadInput("--watch: " + path + " can be read only once; save it to a file");
        }
    }

    private Saves.@Nullable Saved await(Saves saves) {
        if (!command.stop().requested()) {
            printLine("watch: waiting for a save; Ctrl-C ends");
        }
        return saves.await(command.stop());
    }

    /** The saved tests run last and by themselves, so that a mistake in another file does not hide their result. */
    private void answer(Saves.Saved saved, List<Path> allTests) {
        boolean newKernel = !saved.kernelFiles().isEmpty();
        if (newKernel) {
            closeKernel.run();
        }
        List<Path> tests = newKernel ? allTests : saved.tests();
        List<Path> overdue = allTests.stream()
                .filter(test -> unanswered.contains(test) && !tests.contains(test))
                .toList();
        printLine("");
        if (!overdue.isEmpty()) {
            printLine("watch: " + brief(overdue) + " had no result yet");
            run(overdue, overdue);
        }
        if (!tests.isEmpty() && !command.stop().requested()) {
            printLine("watch: " + brief(newKernel ? saved.kernelFiles() : tests) + " changed");
            run(tests, tests);
        }
    }

    /** Runs the tests that some arguments stand for. An error that would end the command is only printed. */
    private void run(List<Path> arguments, List<Path> tests) {
        List<String> errors = command.root().unwritten();
        try {
            int code = runTests.applyAsInt(arguments);
            exitCode = errors.isEmpty() ? code : ExitCode.BAD_INPUT;
            tests.forEach(unanswered::remove);
        } catch (BadInput | SetupException | Unsupported e) {
            exitCode = e instanceof Unsupported ? ExitCode.INCONCLUSIVE : ExitCode.BAD_INPUT;
            String.valueOf(e.getMessage()).lines().forEach(errors::add);
            unanswered.addAll(tests);
        }
        command.out().flush();
        errors.forEach(error -> printLine("pagetwin: " + error));
        errors.clear();
    }

    private static String brief(Collection<Path> files) {
        return files.iterator().next() + (files.size() == 1 ? "" : " and " + (files.size() - 1) + " more");
    }

    private void printLine(String line) {
        command.err().println(Output.oneLine(line));
        command.err().flush();
    }
}
