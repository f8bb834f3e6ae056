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
 * Runs the tests of {@code pagetwin linux run} on kernels under QEMU. A test is a program or a litmus test, which is a
 * short list of system calls. With {@code --watch}, {@link #run} is called again whenever a file is saved, and the
 * guests stay booted between the calls, unless the kernel has changed.
 */
final class KernelTestRunner implements TestRunner {
    /** The values of {@code --exhaustive}, {@code --threads} and {@code --out}. */
    record Settings(boolean exhaustive, @Nullable Integer threads, Path out) {}

    private final Command command;

    /** The options that choose the kernels. */
    private final TargetOptions target;

    /**
     * The options that choose designs, which are implementations that run on the model. Litmus tests run on these
     * designs too. Each design gets a column next to the kernels in the table of results.
     */
    private final ColumnOptions designs;

    private final Settings settings;
    private final Reporter reporter;

    /** Opens the kernel when it is first needed, and then keeps it booted. */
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
        // readAndValidate rejects an option that has no effect on these files, such as --exhaustive. Avoid that with
        // --watch: only the saved files are run again, and the option may be meant for another file.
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
        // Open the kernel now, so that a wrong --kernel ends the command at once. Opening needs a RunContext. No test
        // runs with this context, so its budget, seed and baseline are placeholders.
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
