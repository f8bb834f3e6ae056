package dev.pagetwin.checker.linux.cli;

import dev.pagetwin.checker.cli.options.CompareOptions;
import dev.pagetwin.checker.cli.options.Reports;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.csource.SourceDesign;
import dev.pagetwin.checker.linux.cli.source.SourceRunner;
import dev.pagetwin.checker.linux.run.DebugRequest;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.check.StepFileRunner;
import dev.pagetwin.checker.model.check.UnrunFiles;
import dev.pagetwin.checker.model.script.steps.StepFile;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Replays counterexamples on a kernel or on C files. A step file runs only in the model. */
@CommandLine.Command(
        name = "replay",
        header = "Run counterexamples on a kernel or a C file.",
        description = "Each file gives PASS, FAIL, or SKIP with a reason; the run is INCONCLUSIVE if all are "
                + "skipped. The target is --tree, --kernel or --source; by default, the tree in the current "
                + "directory. Only --source takes a .steps file.",
        footer = {"", "Example:", "  pagetwin linux replay --kernel 6.12 checker/linux/counterexamples/syscalls"})
final class ReplayCommand extends TargetCommand {
    @Parameters(
            paramLabel = "FILE|DIR",
            arity = "1..*",
            description = "Files, mails that have one in them, directories, names of bugs, or - for standard input.")
    private List<Path> files = new ArrayList<>();

    @Option(names = "--gdb", description = "Stop before the failing call, and print the command that attaches gdb.")
    private boolean gdb;

    @Option(names = "--before", paramLabel = "CALL", description = "With --gdb: stop before the call of this number.")
    private @Nullable Integer stopBeforeCall;

    @Option(
            names = "--debug-info",
            paramLabel = "PATH",
            split = ",",
            description =
                    "With --gdb: the C files or directories of the tree that get types and variables (default: the mm files and changed files that the program runs).")
    private List<Path> debugInfo = new ArrayList<>();

    @Option(names = "--verbose", description = "With --source, list the result of every file.")
    private boolean verbose;

    @Option(
            names = "--out",
            paramLabel = "DIR",
            description =
                    "With --source: directory for the counterexample of a step file that fails. Default: the current one.")
    private @Nullable Path out;

    @Mixin
    private TargetOptions target = new TargetOptions();

    @Mixin
    private CompareOptions comparison = new CompareOptions();

    @Mixin
    private Reports reports = new Reports();

    private boolean hasOneFile;

    /**
     * @throws BadInput if the options conflict, a file does not suit the target, or {@code --gdb} is given several
     *     files
     */
    @Override
    public Integer call() {
        target.chooseTarget(this);
        // The files may concern only a small part of a patch, so by default they need not cover its changed lines.
        target.acceptAnyCoverage(this);
        List<Path> inputs = CexFiles.expandToFiles(files);
        hasOneFile = inputs.size() == 1;
        if (target.bootsKernel()) {
            rejectOptions("on a kernel, where every file is listed", "--verbose");
            rejectOptions("without --source", "--out");
            rejectStepFiles(inputs);
        }
        if (hasOneFile) {
            validateBeforeBuilding(inputs.get(0));
        }
        DebugRequest debug = debugRequest(inputs.size());
        UnrunFiles leftOut = new UnrunFiles();
        leftOut.addLeftOut(files);
        return reports.run(
                this,
                Budget.DEFAULT,
                /* seed= */ 0,
                /* threads= */ null,
                out,
                context -> leftOut.addTo(replay(inputs, debug, context), context));
    }

    /** Rejects a bad counterexample now, so that the user need not wait for a kernel or C files to be compiled. */
    private void validateBeforeBuilding(Path file) {
        // --source also takes a step file, which must not be parsed as a counterexample.
        boolean isStepFileForSource = !target.bootsKernel() && StepFileRunner.isStepFile(file);
        if (!isStepFileForSource) {
            target.validateCounterexample(file);
        }
    }

    private RunResult replay(List<Path> inputs, DebugRequest debug, RunContext context) {
        if (target.bootsKernel()) {
            return target.kernelOpener(this, context)
                    .prepare(KernelSearchChoice.NONE)
                    .replay(inputs, debug, context);
        }
        SourceDesign design = target.sources().compileDesign();
        return new SourceRunner(design, comparison.of(design), context).replay(inputs);
    }

    private static void rejectStepFiles(List<Path> inputs) {
        if (inputs.stream().allMatch(file -> CexFiles.hasSuffix(file.toString(), StepFile.EXTENSION))) {
            throw new BadInput(
                    inputs.getFirst() + ": model steps do not run with --kernel or --tree; write a litmus test");
        }
    }

    private DebugRequest debugRequest(int fileCount) {
        if (!target.bootsKernel()) {
            rejectOptions("unless a kernel is booted", "--gdb");
        }
        if (!gdb) {
            rejectOptions("without --gdb", "--before", "--debug-info");
            return DebugRequest.NONE;
        }
        if (fileCount != 1) {
            throw new BadInput("--gdb: takes one counterexample, not " + fileCount);
        }
        if (!target.buildsKernel()) {
            rejectOptions("unless --tree builds a kernel", "--debug-info");
        }
        List<Path> filesWithDebugInfo = debugInfo.stream().map(Path::normalize).toList();
        return new DebugRequest(new DebugRequest.Gdb(stopBeforeCall, filesWithDebugInfo, this::printToStderr));
    }

    private void printToStderr(String line) {
        err().println(line);
        err().flush();
    }

    @Override
    protected boolean listsEveryTest() {
        // --quiet should still show new failures. It hides a summary entirely, but keeps them in a list.
        return hasOneFile || verbose || target.bootsKernel() || root().quiet();
    }
}
