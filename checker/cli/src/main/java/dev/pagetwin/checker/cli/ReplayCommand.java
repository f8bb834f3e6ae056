package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.options.Reports;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.linux.cli.TargetOptions;
import dev.pagetwin.checker.linux.run.DebugRequest;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.check.RandomCheck;
import dev.pagetwin.checker.model.check.StepFileRunner;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code pagetwin replay}. */
@CommandLine.Command(
        name = "replay",
        header = "Run counterexamples as regression tests.",
        description = "With --design, --source, --linux or --kernel, each file gives PASS, FAIL, or SKIP with a "
                + "reason; the run is INCONCLUSIVE if all are skipped. Without a target, the file of a seeded bug is "
                + "REPRODUCED if it fails as recorded and passes on the reference. Any other file tests the built-in design that it names. "
                + "A .steps file runs as in pagetwin run.",
        footer = {"", "Example:", "  pagetwin replay counterexamples"})
final class ReplayCommand extends Command {
    @Parameters(
            paramLabel = "FILE|DIR",
            arity = "1..*",
            description = "Files, mails that have one in them, directories, names of bugs, or - for standard input.")
    private List<Path> files = new ArrayList<>();

    @Option(names = "--gdb", description = "Stop before the failing call, and print the command that attaches gdb.")
    private boolean gdb;

    @Option(names = "--before", paramLabel = "CALL", description = "With --gdb: stop before the call of this number.")
    private @Nullable Integer before;

    @Option(
            names = "--debug-info",
            paramLabel = "PATH",
            split = ",",
            description =
                    "With --gdb: the C files or directories of the tree that get types and variables (default: the mm files and changed files that the program runs).")
    private List<Path> debugInfo = new ArrayList<>();

    @Option(names = "--verbose", description = "On the model, list the result of every file.")
    private boolean verbose;

    private boolean hasOneFile;

    @Mixin
    private TargetOptions target = new TargetOptions();

    @Mixin
    private Reports reports = new Reports();

    /**
     * @throws BadInput if the options conflict, a file does not suit the target, or {@code --gdb} is given several
     *     files
     */
    @Override
    public Integer call() {
        target.validate(this);
        target.acceptAnyCoverage(this);
        List<Path> cexFiles = CexFiles.files(files);
        hasOneFile = cexFiles.size() == 1;
        if (target.wholeKernel()) {
            reject("on a kernel, where every file is listed", "--verbose");
            StepFileRunner.rejectOnKernel(cexFiles);
        } else if (cexFiles.stream().anyMatch(StepFileRunner::accepts)) {
            reject("with model steps", "--gdb", "--before", "--debug-info");
        }
        target.design().rehearse(cexFiles);
        if (cexFiles.size() == 1 && (target.wholeKernel() || !StepFileRunner.accepts(cexFiles.get(0)))) {
            target.checkInput(cexFiles.get(0));
        }
        DebugRequest debug = debugRequest(cexFiles.size());
        return reports.run(
                this,
                Budget.DEFAULT,
                0,
                null,
                null,
                context -> target.wholeKernel()
                        ? target.openKernel(this, context, RandomCheck.Settings.DEFAULT, null)
                                .replay(cexFiles, debug, context)
                        : target.open(this, context, RandomCheck.Settings.DEFAULT, null)
                                .replay(cexFiles, context));
    }

    private DebugRequest debugRequest(int inputs) {
        if (!target.wholeKernel()) {
            reject("unless a kernel is booted", "--gdb");
        }
        if (!gdb) {
            reject("without --gdb", "--before", "--debug-info");
            return DebugRequest.NONE;
        }
        if (inputs != 1) {
            throw new BadInput("--gdb: takes one counterexample, not " + inputs);
        }
        if (target.design().tree() == null) {
            reject("unless --linux builds a kernel", "--debug-info");
        }
        return new DebugRequest(
                new DebugRequest.Gdb(
                        before, debugInfo.stream().map(Path::normalize).toList(), line -> {
                            err().println(line);
                            err().flush();
                        }));
    }

    @Override
    protected boolean listsEveryTest() {
        // With --quiet, the listing has only the failures.
        return hasOneFile || verbose || target.wholeKernel() || root().quiet();
    }
}
