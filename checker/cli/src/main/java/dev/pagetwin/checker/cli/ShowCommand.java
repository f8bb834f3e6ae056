package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.options.CompareOptions;
import dev.pagetwin.checker.cli.options.DesignOptions;
import dev.pagetwin.checker.cli.serve.ServedModelLoader;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.twin.Design;
import java.nio.file.Path;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@CommandLine.Command(
        name = "show",
        header = "Print or convert a counterexample, or step through it.",
        description = "Prints the description, the steps, the state changes and the failure. "
                + "A step file gets the verdict of replay. "
                + "Exits with 0 even if the steps fail or are INCONCLUSIVE.",
        footer = {
            "",
            "Examples:",
            "  pagetwin show unuse-forgets-restore",
            "  pagetwin show unuse-forgets-restore --serve",
            "  pagetwin show a-saved-mail.txt --html unuse.html",
            "  pagetwin show swapoff.steps"
        })
final class ShowCommand extends Command {
    @Parameters(
            paramLabel = "FILE",
            arity = "0..1",
            description = "A counterexample, a step file, a mail that has a counterexample in it, the name of a bug, "
                    + "or - for standard input. With --serve also nothing, for an empty machine.")
    private @Nullable Path file;

    @Mixin
    private ShowOptions outputs = new ShowOptions();

    @Mixin
    private DesignOptions designs = new DesignOptions();

    @Mixin
    private CompareOptions comparison = new CompareOptions();

    /** @throws BadInput if the file is unreadable or malformed, or an output is not writable */
    @Override
    public Integer call() {
        if (outputs.serves()) {
            return outputs.serve(
                    this,
                    designs,
                    selected -> ServedModelLoader.openFile(
                            file, selected, comparison.of(selected), this::printUnreadParts));
        }
        Path requiredFile = ShowOptions.required(file);
        CexFiles.Input input = CexFiles.readUnparsed(requiredFile);
        StepShow printer = outputs.newStepShow(this);
        if (!printer.willRunSteps(input)) {
            String mode = "with --json or --quiet, which do not run the steps";
            rejectOptions(mode, "--design", "--classpath", "--strict");
        }
        Design selected = designs.loadIfSelected();
        return printer.show(requiredFile, input, selected, comparison.of(selected));
    }
}
