package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.options.Pagetwin;
import java.util.List;
import java.util.ServiceLoader;
import picocli.CommandLine;

/** The commands of {@code pagetwin}. */
public final class Commands {
    /** All commands, in the order of the help. The commands for maintainers come last, and are hidden. */
    private static final List<Class<? extends Command>> ALL = List.of(
            CheckCommand.class,
            ExploreCommand.class,
            ReplayCommand.class,
            ShrinkCommand.class,
            ShowCommand.class,
            ReviewCommand.class,
            ListCommand.class,
            SpecCommand.class,
            CompletionCommand.class,
            HelpCommand.class,
            HuntCommand.class);

    private Commands() {}

    /**
     * The parser for these arguments. It gets only the requested command where possible, as each costs start-up time.
     */
    public static CommandLine parser(Pagetwin root, String... args) {
        CommandLine parser = new CommandLine(root);
        List<String> words = List.of(args);
        if (addCommands(parser, ALL, words)) {
            return parser;
        }
        for (CommandGroup group : ServiceLoader.load(CommandGroup.class, Commands.class.getClassLoader())) {
            CommandLine ofGroup = new CommandLine(group);
            parser.addSubcommand(ofGroup);
            boolean isRequested = words.indexOf(ofGroup.getCommandName()) == 0;
            addCommands(ofGroup, group.commands(), isRequested ? words.subList(1, words.size()) : List.of());
        }
        return parser;
    }

    /** Adds the command that the first word names, or else all commands. Returns whether one was enough. */
    private static boolean addCommands(
            CommandLine parent, List<Class<? extends Command>> commands, List<String> words) {
        List<Class<? extends Command>> requested = commands.stream()
                .filter(command -> command != HelpCommand.class && command != CompletionCommand.class)
                .filter(command -> words.indexOf(name(command)) == 0)
                .toList();
        for (Class<? extends Command> command : requested.isEmpty() ? commands : requested) {
            CommandLine parser = new CommandLine(command);
            parent.addSubcommand(parser);
            parser.<Command>getCommand().optionGroups().apply(parser);
        }
        return !requested.isEmpty();
    }

    private static String name(Class<?> command) {
        CommandLine.Command about = command.getAnnotation(CommandLine.Command.class);
        return about == null ? "" : about.name();
    }
}
