package dev.pagetwin.checker.linux.cli;

import dev.pagetwin.checker.cli.options.Converters;
import dev.pagetwin.checker.cli.options.Reports;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.linux.cli.watch.Watch;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@CommandLine.Command(
        name = "run",
        header = "Run litmus tests on a design or a kernel, or your programs.",
        description =
                "A litmus test is a file of calls (see pagetwin linux list calls). 'for NAME in 1,4..7' gives $NAME "
                        + "each value, fail-nth=* injects every failure, and delay=* tries every preemption point of a race. "
                        + "A line 'any' stands for every call, and 'any 2' for up to two. Without a kernel, the test runs on the model. "
                        + "The result is a table of outcomes, with a column for each --design and --kernel, or for the base and --patch. All checks apply. "
                        + "A program is a C file, an arm64 binary or a selftest of the tree; quote it with its other C files and arguments.",
        footer = {
            "",
            "Examples:",
            "  pagetwin linux run mremap.litmus",
            "  pagetwin linux run --design adi --kernel 6.12 mremap.litmus",
            "  pagetwin linux run --kernel 6.12 --kernel 7.3 refault.litmus",
            "  pagetwin linux run --watch --tree . mremap.litmus",
            "  pagetwin linux run --tree linux --patch series.mbox checker/linux/counterexamples/litmus",
            "  pagetwin linux run --tree linux tools/testing/selftests/mm/cow 'mine.c -n 3'"
        })
final class RunCommand extends TargetCommand {
    @Parameters(
            paramLabel = "FILE|DIR",
            arity = "1..*",
            description = "Tests, directories of .litmus files, or - for standard input.")
    private List<Path> files = new ArrayList<>();

    @Option(
            names = "--exhaustive",
            description =
                    "With delay=*: preempt at every instruction. Default: at shared accesses, within a budget, and a sample of the rest.")
    private boolean exhaustive;

    @Option(
            names = "--watch",
            description = "Keep the guests, and run a test again when it is saved. With --tree, also follow the tree.")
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
    private ColumnOptions columns = new ColumnOptions();

    @Mixin
    private Reports reports = new Reports();

    /** @throws BadInput if the options conflict, a program has no kernel, or a test is malformed */
    @Override
    public Integer call() {
        if (watch) {
            rejectOptions("with --watch", "--bisect");
            rejectOptions("with --watch, which cannot load a design again", "--source", "--classpath");
        }
        try (TestRunner runner = runner()) {
            if (!watch) {
                return runner.run(files);
            }
            runner.prepareToWatch();
            Watch watcher = new Watch(this, runner::run, runner::close);
            return watcher.follow(target.inputsToWatch(files));
        }
    }

    private TestRunner runner() {
        TestRunner.Reporter reporter = work -> reports.run(this, Budget.DEFAULT, /* seed= */ 0, threads, out, work);
        if (target.bootsKernel()) {
            return new KernelTestRunner(
                    this, target, columns, new KernelTestRunner.Settings(exhaustive, threads, out), reporter);
        }
        target.rejectIgnoredOptions(this);
        rejectOptions("without a kernel", "--exhaustive", "--threads");
        return new ModelTestRunner(target, columns, reporter);
    }

    @Override
    protected boolean listsEveryTest() {
        return true;
    }
}
