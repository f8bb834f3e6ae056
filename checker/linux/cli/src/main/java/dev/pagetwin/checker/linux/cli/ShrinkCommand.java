package dev.pagetwin.checker.linux.cli;

import dev.pagetwin.checker.cli.options.ShrinkOptions;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.Target;
import dev.pagetwin.checker.model.check.StepFileRunner;
import java.nio.file.Path;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;

@CommandLine.Command(
        name = "shrink",
        header = "Minimize the counterexample of a kernel or a C file.",
        description = "Removes and simplifies calls or steps while the failure stays the same. The target is "
                + "--tree, --kernel or --source; by default, the tree in the current directory.",
        footer = {"", "Example:", "  pagetwin linux shrink --patch series.mbox long.cex --out shrunk"})
final class ShrinkCommand extends TargetCommand {
    @Mixin
    private ShrinkOptions shrinking = new ShrinkOptions();

    @Mixin
    private TargetOptions target = new TargetOptions();

    /**
     * @throws BadInput if an option does not apply, the file is unreadable or malformed, or standard input has no
     *     {@code --out}
     */
    @Override
    public Integer call() {
        target.chooseTarget(this, "--exhaustive");
        rejectOptions("with shrink", "--lcov", "--fail-under", "--no-functional-change");
        Path input = shrinking.input(this);
        if (target.bootsKernel() || !StepFileRunner.isStepFile(input)) {
            target.validateCounterexample(input);
        }
        return shrinking.run(this, input, this::open);
    }

    private Target open(RunContext context) {
        return target.bootsKernel()
                ? target.kernelOpener(this, context).prepare(KernelSearchChoice.NONE)
                : shrinking.onDesign(target.sources().compileDesign());
    }
}
