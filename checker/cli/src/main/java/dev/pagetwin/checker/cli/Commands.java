package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.options.Pagetwin;
import java.util.List;
import java.util.ServiceLoader;
import picocli.CommandLine;

/** Lists the subcommands of {@code pagetwin}, and builds the picocli parser for them. */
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
     * Builds the parser for a command line. Each subcommand costs start-up time, so if the arguments begin with the
     * name of one of {@link #ALL}, other than {@code help} and {@code completion}, the parser gets only that command.
     */
    public static CommandLine parser(Pagetwin root, String... args) {
        CommandLine parser = new CommandLine(root);
        List<String> words = List.of(args);
        boolean foundRequestedCommand = addCommands(parser, ALL, words);
        if (foundRequestedCommand) {
            return parser;
        }
        // Other modules may add groups of subcommands under one word, such as "linux" in "pagetwin linux check".
        for (CommandGroup group : ServiceLoader.load(CommandGroup.class, Commands.class.getClassLoader())) {
            CommandLine groupParser = new CommandLine(group);
            parser.addSubcommand(groupParser);
            boolean isRequested = startsWith(words, groupParser.getCommandName());
            List<String> wordsAfterGroup = isRequested ? words.subList(1, words.size()) : List.of();
            addCommands(groupParser, group.commands(), wordsAfterGroup);
        }
        return parser;
    }

    /**
     * If the first word names one of the commands, adds only that command and returns true. Otherwise adds all commands
     * and returns false. {@code help} and {@code completion} also get all commands, since they describe the others.
     */
    private static boolean addCommands(
            CommandLine parent, List<Class<? extends Command>> commands, List<String> words) {
        List<Class<? extends Command>> requested = commands.stream()
                .filter(command -> command != HelpCommand.class && command != CompletionCommand.class)
                .filter(command -> startsWith(words, name(command)))
                .toList();
        for (Class<? extends Command> commandClass : requested.isEmpty() ? commands : requested) {
            CommandLine parser = new CommandLine(commandClass);
            parent.addSubcommand(parser);
            // Make the command's help list its options under headings.
            parser.<Command>getCommand().optionGroups().apply(parser);
        }
        return !requested.isEmpty();
    }

    private static boolean startsWith(List<String> words, String word) {
        return words.indexOf(word) == 0;
    }

    private static String name(Class<?> command) {
        CommandLine.Command annotation = command.getAnnotation(CommandLine.Command.class);
        return annotation == null ? "" : annotation.name();
    }
}
