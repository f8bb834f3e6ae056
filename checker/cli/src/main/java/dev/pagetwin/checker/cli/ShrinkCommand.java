package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.options.DesignOptions;
import dev.pagetwin.checker.cli.options.ShrinkOptions;
import dev.pagetwin.checker.common.result.BadInput;
import java.nio.file.Path;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;

@CommandLine.Command(
        name = "shrink",
        header = "Minimize a counterexample.",
        description = "Removes and simplifies steps while the failure stays the same.",
        footer = {"", "Examples:", "  pagetwin shrink long.cex --out shrunk", "  pagetwin shrink --exhaustive short.cex"
        })
final class ShrinkCommand extends Command {
    @Mixin
    private ShrinkOptions shrinking = new ShrinkOptions();

    @Mixin
    private DesignOptions designs = new DesignOptions();

    /**
     * @throws BadInput if an option does not apply, the file is unreadable or malformed, or standard input has no
     *     {@code --out}
     */
    @Override
    public Integer call() {
        Path input = shrinking.input(this);
        return shrinking.run(this, input, _ -> shrinking.onDesign(designs.loadIfSelected()));
    }
}
