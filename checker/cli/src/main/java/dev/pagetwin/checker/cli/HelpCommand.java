package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.ExitCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Parameters;

@CommandLine.Command(
        name = "help",
        header = "Show a command's options and examples.",
        description = "Without a command, lists the commands.",
        helpCommand = true,
        footer = {"", "Example:", "  pagetwin help check"})
public final class HelpCommand extends Command {
    @Parameters(paramLabel = "COMMAND", arity = "0..2", description = "The command to describe.")
    private List<String> names = new ArrayList<>();

    /** @throws BadInput if no command has this name */
    @Override
    public Integer call() {
        CommandLine found = commandLine().getParent();
        for (String name : names) {
            found = subcommand(found, name);
        }
        found.usage(out());
        return ExitCode.PASS;
    }

    private static CommandLine subcommand(CommandLine parent, String name) {
        Map<String, CommandLine> commands = parent.getSubcommands();
        CommandLine found = commands.get(name);
        if (found == null) {
            String help = parent.getCommandSpec().qualifiedName().replaceFirst("^pagetwin", "help");
            throw BadInput.unknown("help", name, "a command", List.copyOf(commands.keySet()), help);
        }
        return found;
    }
}
