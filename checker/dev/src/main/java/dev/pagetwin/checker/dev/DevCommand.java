package dev.pagetwin.checker.dev;

import dev.pagetwin.checker.options.Command;
import dev.pagetwin.checker.target.ExitCode;
import picocli.CommandLine;

/** {@code pagetwin dev}. */
@CommandLine.Command(
        name = "dev",
        header = "Maintainers' tools, shell completion and man pages.",
        description = "Test and measure pagetwin itself.",
        footer = {"", "Example:", "  pagetwin dev hunt --all"},
        subcommands = {
            HuntCommand.class,
            OracleCommand.class,
            BlindSpotsCommand.class,
            TagsCommand.class,
            LargeCommand.class,
            InjectCommand.class,
            SwitchesCommand.class,
            CoverageCommand.class,
            SourcesCommand.class,
            CompletionCommand.class,
            ManCommand.class
        })
public final class DevCommand extends Command {
    @Override
    public Integer call() {
        commandLine().usage(err());
        return ExitCode.BAD_INPUT;
    }
}
