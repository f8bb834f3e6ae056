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
            CommandLine groupParser = new CommandLine(group);
            parser.addSubcommand(groupParser);
            boolean isRequested = words.indexOf(groupParser.getCommandName()) == 0;
            addCommands(groupParser, group.commands(), isRequested ? words.subList(1, words.size()) : List.of());
        }
        return parser;
    }

    /**
     * Adds only the command that the first word names, and returns true. If the word names none, adds all commands and
     * returns false. {@code help} and {@code completion} count as none, since they describe all the others.
     */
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
        CommandLine.Command annotation = command.getAnnotation(CommandLine.Command.class);
        return annotation == null ? "" : annotation.name();
    }
}
