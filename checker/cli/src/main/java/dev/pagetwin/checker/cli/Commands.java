package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Pagetwin;
import dev.pagetwin.checker.linux.cli.ConformCommand;
import dev.pagetwin.checker.linux.cli.OptionGroups;
import dev.pagetwin.checker.linux.cli.RunCommand;
import dev.pagetwin.checker.linux.cli.SetupCommand;
import java.util.List;
import picocli.CommandLine;

/** The commands of {@code pagetwin}. */
public final class Commands {
    /** All commands, in the order of the help. The commands for maintainers come last, and are hidden. */
    private static final List<Class<?>> ALL = List.of(
            CheckCommand.class,
            RunCommand.class,
            ExploreCommand.class,
            ReplayCommand.class,
            ShrinkCommand.class,
            ShowCommand.class,
            ReviewCommand.class,
            ListCommand.class,
            SpecCommand.class,
            SetupCommand.class,
            CompletionCommand.class,
            HelpCommand.class,
            HuntCommand.class,
            ConformCommand.class);

    private Commands() {}

    /** The parser for these arguments. It gets only the requested command where possible, as each costs start-up time. */
    public static CommandLine parser(Pagetwin root, String... args) {
        CommandLine parser = new CommandLine(root);
        commandsFor(args).forEach(parser::addSubcommand);
        parser.getSubcommands().values().forEach(OptionGroups::apply);
        return parser;
    }

    private static List<Class<?>> commandsFor(String... args) {
        for (Class<?> command : ALL) {
            boolean needsAll = command == HelpCommand.class || command == CompletionCommand.class;
            if (args.length > 0 && name(command).equals(args[0]) && !needsAll) {
                return List.of(command);
            }
        }
        return ALL;
    }

    private static String name(Class<?> command) {
        CommandLine.Command about = command.getAnnotation(CommandLine.Command.class);
        return about == null ? "" : about.name();
    }
}
