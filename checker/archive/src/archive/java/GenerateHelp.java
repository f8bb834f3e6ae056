import dev.pagetwin.checker.cli.Commands;
import dev.pagetwin.checker.cli.options.Interrupt;
import dev.pagetwin.checker.cli.options.Pagetwin;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.Output;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.UsageMessageSpec;
import picocli.codegen.docgen.manpage.ManPageGenerator;

/** A build step: writes the completion script, and the man pages as AsciiDoc, to the directory that is its argument. */
final class GenerateHelp {
    public static void main(String[] args) throws IOException {
        Path out = Path.of(args[0]);
        Directories.delete(out);
        CommandLine pagetwin = Commands.parser(new Pagetwin(new Interrupt(new PrintWriter(System.err))));

        StringWriter completion = new StringWriter();
        pagetwin.setOut(new PrintWriter(completion)).execute("completion");
        Output.write(out.resolve("share/bash-completion/completions/pagetwin"), completion.toString());

        adaptSubcommands(pagetwin);
        pagetwin.getCommandSpec().usageMessage().description("Each command has a page, such as pagetwin-check(1).");
        System.exit(ManPageGenerator.generateManPage(
                out.resolve("adoc").toFile(), null, new boolean[0], true, pagetwin.getCommandSpec()));
    }

    /** Adapts the help of all commands below this one to the generator. */
    private static void adaptSubcommands(CommandLine parent) {
        for (CommandLine command : parent.getSubcommands().values()) {
            UsageMessageSpec usage = command.getCommandSpec().usageMessage();
            if (usage.description().length > 1) {
                // A table, which needs a literal block.
                usage.description("....", String.join("%n", usage.description()), "....");
            }
            // The generator leaves out a footer without a heading.
            usage.footerHeading("Examples");
            usage.footer(Stream.of(usage.footer())
                    .filter(line -> !line.matches("(Examples?:)?"))
                    .map(String::strip)
                    .toArray(String[]::new));
            adaptSubcommands(command);
        }
    }
}
