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
 * Runs the tests of {@code linux run} under QEMU. With {@code --watch}, the guests stay booted unless the kernel
 * changes.
 */
final class KernelTestRunner implements TestRunner {
    record Settings(boolean exhaustive, @Nullable Integer threads, Path out) {}

    private final Command command;

    private final TargetOptions target;

    private final ColumnOptions designs;

    private final Settings settings;
    private final Reporter reporter;

    private final KeptKernel kernel;

    private boolean isWatching;

    KernelTestRunner(
            Command command, TargetOptions target, ColumnOptions designs, Settings settings, Reporter reporter) {
        this.command = command;
        this.target = target;
        this.designs = designs;
        this.settings = settings;
        this.reporter = reporter;
        this.kernel = new KeptKernel(context -> {
            boolean hasDesigns = designs.areNamed(target.sources());
            return target.kernelOpener(command, context)
                    .openForTests(hasDesigns ? designs.load(target.sources()) : List.of());
        });
    }

    @Override
    public int run(List<Path> files) {
        // With --watch, only the saved files run again, so an option without effect may be meant for another file.
        UserTests tests = isWatching
                ? target.readTests(files, /* exhaustive= */ false).withExhaustive(settings.exhaustive)
                : readAndValidate(files);
        return reporter.report(context -> tests.unrun()
                .addTo(kernel.forRun(context).run(target.compilePrograms(tests, command, context), context), context));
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
        // Open the kernel now, so that a wrong --kernel ends the command at once. No test runs with this context.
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
                    command.root().outputErrors()::add));
        }
    }

    private void validateOptions() {
        if (target.sources().treeToBuild() != null) {
            command.rejectOptions("with --tree", "--design", "--classpath", "--strict");
        } else if (!designs.areNamed(target.sources())) {
            command.rejectOptions("with --kernel", "--classpath", "--strict");
        }
        target.rejectIgnoredOptions(command);
        // The tests may concern only a small part of a patch, so by default they need not cover its changed lines.
        target.acceptAnyCoverage(command);
    }

    @Override
    public void close() {
        kernel.close();
    }
}
