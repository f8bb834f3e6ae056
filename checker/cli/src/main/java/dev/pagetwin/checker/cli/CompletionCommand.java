package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.options.Names;
import dev.pagetwin.checker.common.result.ExitCode;
import picocli.AutoComplete;
import picocli.CommandLine;

@CommandLine.Command(
        name = "completion",
        header = "Print the shell completion script.",
        description = "For bash, and for zsh after bashcompinit.",
        footer = {"", "Examples:", "  pagetwin completion > pagetwin.bash", "  source <(pagetwin completion)"})
final class CompletionCommand extends Command {
    @Override
    public Integer call() {
        CommandLine program = commandLine().getCommandSpec().root().commandLine();
        String script = AutoComplete.bash(program.getCommandName(), program);
        // Commands accept a seeded bug's name in place of a file, so add those names to picocli's file completion.
        out().print(script.replace(
                "positionals=$( compgen -f -- \"${curr_word}\" )",
                "positionals=$( compgen -f -- \"${curr_word}\"; compgen -W \"" + String.join("\n", Names.bugs())
                        + "\" -- \"${curr_word}\" )"));
        return ExitCode.PASS;
    }
}
