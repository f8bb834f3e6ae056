package dev.pagetwin.checker.linux.cli;

import dev.pagetwin.checker.cli.ShowOptions;
import dev.pagetwin.checker.cli.StepShow;
import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.options.CompareOptions;
import dev.pagetwin.checker.cli.options.DesignOptions;
import dev.pagetwin.checker.cli.serve.ServedModel;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.cli.serve.WholeCalls;
import dev.pagetwin.checker.linux.report.KernelCexJson;
import dev.pagetwin.checker.linux.report.KernelCexPage;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.linux.search.translate.Untranslatable;
import dev.pagetwin.checker.linux.triage.cex.CReproducer;
import dev.pagetwin.checker.linux.triage.cex.KernelCexText;
import dev.pagetwin.checker.linux.triage.cex.KernelMail;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.CexFile;
import dev.pagetwin.checker.model.twin.Design;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@CommandLine.Command(
        name = "show",
        header = "Print a kernel's counterexample, or make it a C program.",
        description = "Prints the calls and the failure. --c also takes a counterexample of the model, and --source "
                + "shows one on C files. With --serve, the live page offers whole system calls beside the steps, "
                + "and opens a litmus test.",
        footer = {
            "",
            "Examples:",
            "  pagetwin linux show a-saved-mail.txt --html lost-tags.html",
            "  pagetwin linux show unuse-forgets-restore --c unuse.c",
            "  pagetwin linux show swap.litmus --serve"
        })
final class ShowCommand extends Command {
    private static final String[] DESIGN_OPTIONS = {
        "--design", "--classpath", "--strict", "--source", "--include", "--tree", "--patch"
    };

    @Parameters(
            paramLabel = "FILE",
            arity = "0..1",
            description = "A counterexample, a mail that has one in it, the name of a bug, or - for standard input. "
                    + "With --serve also a litmus test, a step file, or nothing for an empty machine.")
    private @Nullable Path fileArgument;

    @Option(names = "--c", paramLabel = "OUT.c", description = "Write a C reproducer to run as init of a VM.")
    private @Nullable Path reproducerFile;

    @Mixin
    private ShowOptions outputs = new ShowOptions();

    @Mixin
    private SourceOptions sources = new SourceOptions();

    @Mixin
    private DesignOptions designs = new DesignOptions();

    @Mixin
    private CompareOptions comparison = new CompareOptions();

    /**
     * @throws BadInput if the file is unreadable or malformed, an output is not writable, or {@code --c} is given steps
     *     that no program can cause
     */
    @Override
    public Integer call() {
        if (outputs.serves()) {
            return serve();
        }
        Path file = ShowOptions.required(fileArgument);
        if (CexFiles.hasSuffix(file, CexFiles.LITMUS)) {
            throw new BadInput(file + ": a litmus test needs --serve; pagetwin linux run prints its outcomes");
        }
        CexFiles.Input contents = CexFiles.readUnparsed(file);
        StepShow printer = outputs.newStepShow(this);
        Output.checkWritableFile("--c", reproducerFile);
        // A counterexample of system calls may be the whole file, or part of a mail.
        KernelCex kernelCex = KernelMail.find(contents.name(), contents.bytes());
        if (kernelCex != null) {
            showSystemCalls(kernelCex, printer);
        } else {
            showModelSteps(file, contents, printer);
        }
        return ExitCode.PASS;
    }

    private int serve() {
        rejectOptions("with --serve", "--c");
        Function<@Nullable Design, ServedModel> open =
                design -> WholeCalls.openFile(fileArgument, design, comparison.of(design));
        Design compiled = sources.compileIfGiven(designs);
        return compiled == null ? outputs.serve(this, designs, open) : outputs.serve(this, compiled, open);
    }

    private @Nullable Design selectedDesign() {
        Design compiled = sources.compileIfGiven(designs);
        return compiled == null ? designs.loadIfSelected() : compiled;
    }

    private void showModelSteps(Path file, CexFiles.Input contents, StepShow printer) {
        // With --c, the C program takes the place of the usual text. --html, --itf and --json still give their output.
        boolean writesOnlyC = reproducerFile != null && !outputs.writesHtmlOrItf();
        if (writesOnlyC || !printer.willRunSteps(contents)) {
            rejectOptions("with --json, --quiet or --c, which do not run the steps", DESIGN_OPTIONS);
        }
        // Translate first, so that steps without a C translation are rejected before anything is printed.
        String cProgram = reproducerFile == null ? null : reproducerSource(contents.parseSteps());
        if (!writesOnlyC || outputs.json()) {
            Design design = selectedDesign();
            printer.show(file, contents, design, comparison.of(design));
        }
        if (cProgram != null) {
            printer.writeIfRequested(reproducerFile, () -> cProgram);
        }
    }

    private void showSystemCalls(KernelCex cex, StepShow printer) {
        String mode = "on a counterexample of system calls";
        rejectOptions(mode, "--itf");
        rejectOptions(mode, DESIGN_OPTIONS);
        printer.writeIfRequested(outputs.html(), () -> KernelCexPage.html(cex));
        printer.writeIfRequested(reproducerFile, () -> CReproducer.of(cex));
        if (outputs.json()) {
            printJson(KernelCexJson.of(cex));
        } else if (outputs.html() == null && reproducerFile == null) {
            print(
                    root().quiet()
                            ? List.of(Output.oneLine(cex.finding().failure().text()))
                            : KernelCexText.lines(cex));
        }
    }

    private static String reproducerSource(CexFile file) {
        try {
            return CReproducer.of(file.counterexample());
        } catch (Untranslatable e) {
            throw new BadInput(file.name() + ": no C reproducer, " + e.getMessage());
        }
    }
}
