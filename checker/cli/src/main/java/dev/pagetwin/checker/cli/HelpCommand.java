package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.ExitCode;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Parameters;

/** {@code pagetwin help}. */
@CommandLine.Command(
        name = "help",
        header = "Show a command's options and examples.",
        description = "Without a command, lists the commands.",
        helpCommand = true,
        footer = {"", "Example:", "  pagetwin help check"})
final class HelpCommand extends Command {
    @Parameters(paramLabel = "COMMAND", arity = "0..1", description = "The command to describe.")
    private @Nullable String name;

    /** @throws BadInput if no command has this name */
    @Override
    public Integer call() {
        CommandLine program = commandLine().getCommandSpec().root().commandLine();
        Map<String, CommandLine> commands = program.getSubcommands();
        String wanted = name;
        CommandLine found = wanted == null ? program : commands.get(wanted);
        if (found == null) {
            throw BadInput.unknown("help", String.valueOf(wanted), "a command", List.copyOf(commands.keySet()), "help");
        }
        found.usage(out());
        return ExitCode.PASS;
    }
}
