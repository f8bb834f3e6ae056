package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.options.Pagetwin;
import java.util.List;
import java.util.ServiceLoader;
import picocli.CommandLine;

public final class Commands {
    /** In the order of the help. The commands for maintainers come last, and are hidden. */
    private static final List<Class<? extends Command>> ALL = List.of(
            CheckCommand.class,
            ExploreCommand.class,
            MemoryCommand.class,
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

    /** Each subcommand costs start-up time, so the parser gets only the one that the arguments name, if any. */
    public static CommandLine parser(Pagetwin root, String... args) {
        CommandLine parser = new CommandLine(root);
        List<String> words = List.of(args);
        boolean foundRequestedCommand = addCommands(parser, ALL, words);
        if (foundRequestedCommand) {
            return parser;
        }
        for (CommandGroup group : ServiceLoader.load(CommandGroup.class, Commands.class.getClassLoader())) {
            CommandLine groupParser = new CommandLine(group);
            parser.addSubcommand(groupParser);
            boolean isRequested = startsWith(words, groupParser.getCommandName());
            List<String> wordsAfterGroup = isRequested ? words.subList(1, words.size()) : List.of();
            addCommands(groupParser, group.commands(), wordsAfterGroup);
        }
        return parser;
    }

    /** Returns true if it adds only the named command. {@code help} and {@code completion} describe all, so get all. */
    private static boolean addCommands(
            CommandLine parent, List<Class<? extends Command>> commands, List<String> words) {
        List<Class<? extends Command>> requested = commands.stream()
                .filter(command -> command != HelpCommand.class && command != CompletionCommand.class)
                .filter(command -> startsWith(words, name(command)))
                .toList();
        for (Class<? extends Command> commandClass : requested.isEmpty() ? commands : requested) {
            CommandLine parser = new CommandLine(commandClass);
            parent.addSubcommand(parser);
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
