package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.options.Converters;
import dev.pagetwin.checker.cli.options.ProgressReporter;
import dev.pagetwin.checker.cli.options.Reports;
import dev.pagetwin.checker.cli.watch.Watch;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Baseline;
import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.linux.run.DebugRequest;
import dev.pagetwin.checker.linux.run.UserTests;
import dev.pagetwin.checker.model.check.LitmusDesigns;
import dev.pagetwin.checker.model.check.StepFileRunner;
import dev.pagetwin.checker.model.script.steps.StepFile;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToIntFunction;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code pagetwin run}. */
@CommandLine.Command(
        name = "run",
        header = "Run litmus tests on a design or a kernel, or your programs.",
        description = "A litmus test is a file of calls (see pagetwin list calls). 'for NAME in 1,4..7' gives $NAME "
                + "each value, fail-nth=* injects every failure, and delay=* tries every preemption point of a race. "
                + "A line 'any' stands for every call, and 'any 2' for up to two. Without a kernel, the test runs on the model. "
                + "The result is a table of outcomes, with a column for each --design and --kernel, or for the base and --patch. All checks apply. "
                + "A program is a C file, an arm64 binary or a selftest of the tree; quote it with its other C files and arguments. "
                + "Without a kernel, a .steps file of model steps runs on the reference, --design or --source.",
        footer = {
            "",
            "Examples:",
            "  pagetwin run mremap.litmus",
            "  pagetwin run --design adi --kernel 6.12 mremap.litmus",
            "  pagetwin run --kernel 6.12 --kernel 7.3 refault.litmus",
            "  pagetwin run --watch --linux . mremap.litmus",
            "  pagetwin run --linux linux --patch series.mbox counterexamples/litmus",
            "  pagetwin run --linux linux tools/testing/selftests/mm/cow 'mine.c -n 3'"
        })
final class RunCommand extends Command {
    @Parameters(
            paramLabel = "FILE|DIR",
            arity = "1..*",
            description = "Tests, directories of .litmus files, or - for standard input.")
    private List<Path> files = new ArrayList<>();

    @Option(
            names = "--exhaustive",
            description =
                    "With delay=*: preempt at every instruction. Default: at every shared access, and a sample of the rest.")
    private boolean exhaustive;

    @Option(names = "--trace", description = DebugRequest.TRACE)
    private boolean trace;

    @Option(
            names = "--watch",
            description = "Keep the guests, and run a test again when it is saved. With --linux, also follow the tree.")
    private boolean watch;

    @Option(
            names = "--threads",
            paramLabel = "N",
            converter = Converters.Count.class,
            description = "Guests at a time. Default: one per CPU.")
    private @Nullable Integer threads;

    @Option(
            names = "--out",
            paramLabel = "DIR",
            description = "Directory for new counterexamples. Default: the current one.")
    private Path out = Path.of("");

    @Mixin
    private TargetOptions target = new TargetOptions();

    @Mixin
    private Reports reports = new Reports();

    /** @throws BadInput if the options conflict, a program has no kernel, or a kernel is given model steps */
    @Override
    public Integer call() {
        if (watch) {
            reject("with --watch", "--bisect");
            reject("with --watch, which cannot load a design again", "--source", "--classpath");
        }
        if (target.wholeKernel()) {
            StepFileRunner.rejectOnKernel(files);
        } else if (files.stream().allMatch(StepFileRunner::accepts)) {
            return runSteps();
        } else {
            return runOnDesigns();
        }
        try (KeptKernel kernel = new KeptKernel(context -> target.openForTests(this, context))) {
            return watch ? watch(kernel) : runOnce(kernel);
        }
    }

    private int runOnce(KeptKernel kernel) {
        UserTests read = target.tests(files, exhaustive);
        if (read.litmus().isEmpty()) {
            reject("without a litmus test", "--design", "--source");
        }
        UserTests tests = trace ? read.traced() : read;
        validateKernelOptions();
        return run(tests, kernel);
    }

    private int watch(KeptKernel kernel) {
        validateKernelOptions();
        // No save can correct an option, so a wrong kernel ends the command.
        pollsStop();
        try (ProgressReporter progress = progressReporter("run")) {
            kernel.forRun(new RunContext(
                    Budget.DEFAULT, 0, threads, out, false, progress, stop(), Baseline.NONE, root().unwritten()::add));
        }
        // The options may be meant for another test than the saved one, or for its next version.
        ToIntFunction<List<Path>> runSaved =
                saved -> run(target.tests(saved, false).with(exhaustive, trace), kernel);
        return new Watch(this, runSaved, kernel::close).follow(target.watched(files));
    }

    private void validateKernelOptions() {

        target.validate(this);
        target.acceptAnyCoverage(this);
    }

    private int run(UserTests tests, KeptKernel kernel) {
        return reports.run(
                this,
                Budget.DEFAULT,
                0,
                threads,
                out,
                context -> kernel.forRun(context).run(target.compile(tests, this, context), context));
    }

    private int runOnDesigns() {
        target.validate(this);
        reject("without a kernel", "--exhaustive", "--trace", "--threads");
        if (!watch) {
            return runOnDesigns(files);
        }
        // No save can correct an option, so a wrong design ends the command.
        target.design().columns();
        return new Watch(this, this::runOnDesigns, () -> {}).follow(target.watched(files));
    }

    private int runOnDesigns(List<Path> testFiles) {
        for (Path file : testFiles) {
            if (file.toString().endsWith(StepFile.ENDING)) {
                throw new BadInput(file + ": found model steps among litmus tests, expected a command for each kind");
            }
        }
        UserTests tests = target.tests(testFiles, /* exhaustive= */ false);
        if (!tests.programs().isEmpty()) {
            throw new BadInput("run: found no kernel for a program, expected --kernel, or --linux without --source");
        }
        return reports.run(
                this,
                Budget.DEFAULT,
                0,
                null,
                out,
                context -> new LitmusDesigns(target.design().columns(), context).run(tests.litmus()));
    }

    private int runSteps() {
        target.validate(this);
        reject("with model steps", "--exhaustive", "--trace", "--threads");
        return watch ? new Watch(this, this::runSteps, () -> {}).follow(target.watched(files)) : runSteps(files);
    }

    private int runSteps(List<Path> stepFiles) {
        return reports.run(
                this,
                Budget.DEFAULT,
                0,
                null,
                out,
                context -> new StepFileRunner(
                                target.design().selected(), target.design().compare(), context)
                        .run(stepFiles));
    }

    @Override
    protected boolean listsEveryTest() {
        return true;
    }
}
