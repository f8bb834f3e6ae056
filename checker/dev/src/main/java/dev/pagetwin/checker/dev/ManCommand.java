package dev.pagetwin.checker.dev;

import dev.pagetwin.checker.cli.Commands;
import dev.pagetwin.checker.options.Command;
import dev.pagetwin.checker.options.Interrupt;
import dev.pagetwin.checker.options.Pagetwin;
import dev.pagetwin.checker.target.BadInput;
import dev.pagetwin.checker.target.Output;
import java.io.IOException;
import java.nio.file.Path;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.codegen.docgen.manpage.ManPageGenerator;

/** {@code pagetwin-dev man}. */
@CommandLine.Command(
        name = "man",
        header = "Write pagetwin's man pages as AsciiDoc.",
        description = "Convert them with: asciidoctor -b manpage DIR/*.adoc",
        footer = {"", "Example:", "  pagetwin-dev man --out man"})
final class ManCommand extends Command {
    @Option(names = "--out", paramLabel = "DIR", description = "Output directory. Default: man.")
    private Path out = Path.of("man");

    @Override
    @SuppressWarnings("nullness:argument") // picocli takes null for "no template directory"
    public Integer call() {
        Output.checkWritable(out);
        try {
            return ManPageGenerator.generateManPage(
                    out.toFile(),
                    null,
                    new boolean[0],
                    true,
                    Commands.USER.parser(new Pagetwin(new Interrupt(err()))).getCommandSpec());
        } catch (IOException e) {
            throw new BadInput(out + ": cannot be written, " + Output.reason(e));
        }
    }
}
