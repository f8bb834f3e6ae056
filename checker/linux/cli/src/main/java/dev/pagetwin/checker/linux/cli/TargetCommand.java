package dev.pagetwin.checker.linux.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.options.OptionGroups;
import dev.pagetwin.checker.cli.options.OptionGroups.Group;
import dev.pagetwin.checker.common.result.Baseline;
import dev.pagetwin.checker.linux.triage.BaselineCheck;
import java.nio.file.Path;
import java.util.List;

/** A command that tests a kernel tree, a kernel image or C files, and gives a verdict. */
abstract class TargetCommand extends Command {
    private static final OptionGroups GROUPS = new OptionGroups(List.of(
            new Group("Most used", "--tree --patch --for --watch --html"),
            new Group(
                    "For --tree",
                    "--config --llvm --debug --lockdep --no-lockdep --no-functional-change --fail-under --lcov"),
            new Group("For a kernel image", "--kernel --modules"),
            new Group(
                    "For --tree or --kernel",
                    "--fail-fast --run --state --strategy --append --set --gdb --before --debug-info "
                            + "--cache --mirror --allow-expired --no-sandbox"),
            new Group(
                    "On the model",
                    "--source --include --design --classpath --strict --features --preset --symmetry --max-states"),
            new Group(
                    "Search", "--steps --exhaustive --depth --seed --counterexamples --threads --checkpoint --resume"),
            OptionGroups.CLUSTER,
            OptionGroups.REPORTS));

    @Override
    public OptionGroups optionGroups() {
        return GROUPS;
    }

    @Override
    protected Baseline readBaseline(Path file) {
        return Baseline.read(file, BaselineCheck::check);
    }
}
