package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.options.Converters;
import dev.pagetwin.checker.cli.options.Reports;
import dev.pagetwin.checker.cli.run.RandomCheck;
import dev.pagetwin.checker.cli.run.StepFileRunner;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.linux.run.DebugRequest;
import dev.pagetwin.checker.linux.run.UserTests;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code pagetwin run}. */
@CommandLine.Command(
        name = "run",
        header = "Run your own litmus tests and programs on a kernel.",
        description = "A litmus test is a file of calls (see pagetwin list calls). 'for NAME in 1,4..7' gives $NAME "
                + "each value, fail-nth=* injects every failure, and delay=* tries every preemption point of a race. "
                + "The result is a table of outcomes; with --patch, on both kernels. All checks apply. "
                + "A program is a C file, an arm64 binary or a selftest of the tree; quote it with its arguments. "
                + "Without a kernel, a .steps file of model steps runs on the reference, --design or --source.",
        footer = {
            "",
            "Examples:",
            "  pagetwin run --kernel 6.12 mremap.litmus",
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

    @Override
    public Integer call() {
        if (target.wholeKernel()) {
            StepFileRunner.rejectOnKernel(files);
        } else if (files.stream().allMatch(StepFileRunner::accepts)) {
            return runSteps();
        }
        UserTests read = target.tests(files, exhaustive);
        UserTests tests = trace ? read.traced() : read;
        if (!target.wholeKernel()) {
            reject("in run, which needs a kernel", "--design", "--classpath", "--source");
            reject("without a kernel", "--patch", "--modules");
            throw new BadInput("run: found no kernel, expected --kernel, or --linux without --source");
        }
        target.validate(this);
        target.acceptAnyCoverage(this);
        return reports.run(
                this,
                Budget.DEFAULT,
                0,
                threads,
                out,
                context -> target.openKernel(this, context, RandomCheck.Settings.DEFAULT, null)
                        .run(target.compile(tests, this, context), context));
    }

    private int runSteps() {
        target.validate(this);
        reject("with model steps", "--exhaustive", "--trace", "--threads");
        return reports.run(
                this,
                Budget.DEFAULT,
                0,
                null,
                out,
                context -> new StepFileRunner(
                                target.design().selected(), target.design().compare(), context)
                        .run(files));
    }

    @Override
    protected boolean listsEveryTest() {
        return true;
    }
}
