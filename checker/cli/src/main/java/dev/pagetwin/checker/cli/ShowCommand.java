package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.options.DesignOptions;
import dev.pagetwin.checker.cli.serve.Opening;
import dev.pagetwin.checker.cli.serve.StepServer;
import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.linux.report.KernelCexJson;
import dev.pagetwin.checker.linux.report.KernelCexPage;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.linux.search.translate.Untranslatable;
import dev.pagetwin.checker.linux.triage.cex.CReproducer;
import dev.pagetwin.checker.linux.triage.cex.KernelCexText;
import dev.pagetwin.checker.linux.triage.cex.KernelMail;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.CexFile;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.ReplayCost;
import dev.pagetwin.checker.model.check.DesignTarget;
import dev.pagetwin.checker.model.check.Failures;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.report.CexJson;
import dev.pagetwin.checker.model.report.CexText;
import dev.pagetwin.checker.model.report.FailureAdvice;
import dev.pagetwin.checker.model.report.FailureSentence;
import dev.pagetwin.checker.model.report.Itf;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.report.html.CexPage;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.DesignOutput;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code pagetwin show}. */
@CommandLine.Command(
        name = "show",
        header = "Print or convert a counterexample, or step through it.",
        description = "Prints the description, the steps, the state changes and the failure.",
        footer = {
            "",
            "Examples:",
            "  pagetwin show unuse-forgets-restore",
            "  pagetwin show unuse-forgets-restore --serve",
            "  pagetwin show a-saved-mail.txt --html unuse.html",
            "  pagetwin show unuse-forgets-restore --c unuse.c"
        })
final class ShowCommand extends Command {
    @Parameters(
            paramLabel = "FILE",
            arity = "0..1",
            description =
                    "A counterexample file, a mail that has one in it, the name of a bug, "
                            + "or - for standard input. With --serve also model steps, a litmus test, or nothing for an empty machine.")
    private @Nullable Path file;

    @Option(
            names = "--serve",
            description =
                    "Step through the model by hand, in a browser. Prints a local address, and runs until Ctrl-C.")
    private boolean serve;

    @Mixin
    private DesignOptions choice = new DesignOptions();

    @Option(names = "--html", paramLabel = "OUT", description = "Write a self-contained HTML report.")
    private @Nullable Path html;

    @Option(names = "--itf", paramLabel = "OUT", description = "Write the run in the Informal Trace Format.")
    private @Nullable Path itf;

    @Option(names = "--c", paramLabel = "OUT.c", description = "Write a C reproducer to run as init of a VM.")
    private @Nullable Path program;

    @Option(names = "--json", description = "Print the counterexample as JSON.")
    private boolean json;

    /**
     * @throws BadInput if the file is unreadable or malformed, an output is not writable, or {@code --c} is given steps
     *     that no program can cause
     */
    @Override
    public Integer call() {
        if (serve) {
            return serve();
        }
        if (file == null) {
            throw new BadInput("show: needs a counterexample FILE, or --serve");
        }
        Path given = file;
        CexFiles.Input input = CexFiles.input(given);
        // The name of a bug works in any directory, as an absolute path does.
        Path name = Files.exists(given) ? given.toAbsolutePath().normalize() : given;
        Output.checkFile("--html", html);
        Output.checkFile("--itf", itf);
        Output.checkFile("--c", program);
        KernelCex kernel = KernelMail.find(input.name(), input.bytes());
        return kernel == null ? show(input.steps(), name.toString()) : show(kernel);
    }

    private int serve() {
        reject("with --serve", "--html", "--itf", "--c", "--json");
        Design selected = choice.selected();
        if (selected == null) {
            reject("without --design", "--strict");
        }
        try (StepServer server = StepServer.start(Opening.of(file, selected, choice.compare()))) {
            pollsStop();
            out().println("Open " + server.address() + " in a browser. Ctrl-C stops the server.");
            out().flush();
            server.serveUntil(stop());
        }
        return ExitCode.PASS;
    }

    private int show(KernelCex cex) {
        String mode = "on a counterexample of system calls";
        reject(mode, "--itf");
        reject(mode, DesignOptions.OPTIONS);
        write(html, () -> KernelCexPage.html(cex));
        write(program, () -> CReproducer.of(cex));
        if (json) {
            printJson(KernelCexJson.of(cex));
        } else if (html == null && program == null) {
            print(
                    root().quiet()
                            ? List.of(Output.oneLine(cex.finding().failure().text()))
                            : KernelCexText.lines(cex));
        }
        return ExitCode.PASS;
    }

    private int show(CexFile read, String name) {
        Counterexample cex = read.counterexample();
        boolean files = Stream.of(html, itf, program).anyMatch(Objects::nonNull);
        if (html == null && itf == null && (json || root().quiet() || program != null)) {
            reject("with --json, --quiet or --c, which do not run the steps", DesignOptions.OPTIONS);
        }
        if (json && !files) {
            printJson(CexJson.of(cex));
            return ExitCode.PASS;
        }
        CexFiles.check(read, itf == null ? null : ReplayCost.tooLargeToExport(cex));
        String source = program == null ? "" : source(read);
        reject("in show, since the file says how it was judged", "--strict");
        Design design = DesignTarget.designOf(cex, choice.selected());
        // Without the design, what it did is what the file says, beside the specification.
        RecordedRun recording = design == null ? Failures.recorded(cex) : RecordedRun.of(cex, design);
        if (design != null) {
            DesignOutput.show(cex.bounds(), design, cex.compare(), cex.ops());
        }
        String replay = FailureAdvice.replayCommand(cex, design, name);
        write(html, () -> CexPage.ofFailure(cex, recording, design, replay).html());
        write(itf, () -> Json.text(Itf.of(cex, withAllStates(cex, design, recording))) + "\n");
        write(program, () -> source);
        if (json) {
            printJson(CexJson.of(cex));
        } else if (root().quiet() && !files) {
            out().println(Output.oneLine(cex.id() + ": " + FailureSentence.of(cex)));
        } else if (!files) {
            print(CexText.lines(cex, recording, paint()));
            if (design == null) {
                out().println();
                print(Wrap.words("", "Shown as recorded, not replayed: " + DesignTarget.unknown(cex)));
            }
        }
        return ExitCode.PASS;
    }

    private static RecordedRun withAllStates(Counterexample cex, @Nullable Design design, RecordedRun recording) {
        if (recording.firstStep() == 0) {
            return recording;
        }
        RecordedRun whole =
                RecordedRun.of(cex.bounds(), design == null ? Designs.reference() : design, cex.compare(), cex.ops());
        return design == null ? whole.withDivergence(cex.divergence()) : whole;
    }

    private static String source(CexFile file) {
        try {
            return CReproducer.of(file.counterexample());
        } catch (Untranslatable e) {
            throw new BadInput(file.name() + ": no C reproducer, " + e.getMessage());
        }
    }

    private void write(@Nullable Path target, Supplier<String> text) {
        if (target != null) {
            Output.write(target, text.get());
            if (!json && !root().quiet()) {
                out().println("written to " + target);
            }
        }
    }
}
