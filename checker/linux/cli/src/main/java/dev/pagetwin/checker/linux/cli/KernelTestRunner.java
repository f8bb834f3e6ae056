package dev.pagetwin.checker.linux.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.options.ProgressReporter;
import dev.pagetwin.checker.common.result.Baseline;
import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.linux.run.UserTests;
import java.nio.file.Path;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Runs the tests of {@code linux run} on kernels under QEMU. The guests stay booted between the runs of
 * {@code --watch}.
 */
final class KernelTestRunner implements TestRunner {
    /** The values of {@code --exhaustive}, {@code --threads} and {@code --out}. */
    record Settings(boolean exhaustive, @Nullable Integer threads, Path out) {}

    private final Command command;
    private final TargetOptions target;
    private final ColumnOptions columns;
    private final Settings settings;
    private final Reporter reporter;
    private final KeptKernel kernel;
    private boolean isWatching;

    KernelTestRunner(
            Command command, TargetOptions target, ColumnOptions columns, Settings settings, Reporter reporter) {
        this.command = command;
        this.target = target;
        this.columns = columns;
        this.settings = settings;
        this.reporter = reporter;
        this.kernel = new KeptKernel(context -> target.openForTests(
                command, context, columns.areNamed(target.sources()) ? columns.load(target.sources()) : List.of()));
    }

    @Override
    public int run(List<Path> files) {
        // With --watch, do not reject an option that has no effect on these files. It may be meant for another test.
        UserTests tests = isWatching
                ? target.readTests(files, /* exhaustive= */ false).withExhaustive(settings.exhaustive)
                : readAndValidate(files);
        return reporter.report(
                context -> kernel.forRun(context).run(target.compilePrograms(tests, command, context), context));
    }

    private UserTests readAndValidate(List<Path> files) {
        UserTests read = target.readTests(files, settings.exhaustive);
        if (read.litmus().isEmpty()) {
            command.rejectOptions("without a litmus test", "--design", "--source", "--include");
        }
        validateOptions();
        return read;
    }

    @Override
    public void prepareToWatch() {
        isWatching = true;
        validateOptions();
        command.stopGracefullyOnSignal();
        // Open the kernel now, so that a wrong --kernel ends the command. The context serves only that purpose.
        try (ProgressReporter progress = command.progressReporter("run")) {
            kernel.forRun(new RunContext(
                    Budget.DEFAULT,
                    /* seed= */ 0,
                    settings.threads,
                    settings.out,
                    /* html= */ false,
                    progress,
                    command.stop(),
                    Baseline.NONE,
                    command.root().writeErrors()::add));
        }
    }

    private void validateOptions() {
        if (target.sources().treeToBuild() != null) {
            command.rejectOptions("with --tree", "--design", "--classpath", "--strict");
        } else if (!columns.areNamed(target.sources())) {
            command.rejectOptions("with --kernel", "--classpath", "--strict");
        }
        target.rejectIgnoredOptions(command);
        target.acceptAnyCoverage(command);
    }

    @Override
    public void close() {
        kernel.close();
    }
}
