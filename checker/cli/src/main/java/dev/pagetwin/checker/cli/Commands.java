package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.options.Pagetwin;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine;

/** A program's name and its command classes, in the order of its help. */
public record Commands(String program, List<Class<?>> classes) {
    /** The commands of {@code pagetwin}. */
    public static final Commands USER = new Commands(
            "pagetwin",
            List.of(
                    CheckCommand.class,
                    RunCommand.class,
                    ExploreCommand.class,
                    ReplayCommand.class,
                    ShrinkCommand.class,
                    ShowCommand.class,
                    ReviewCommand.class,
                    ListCommand.class,
                    SetupCommand.class,
                    CompletionCommand.class,
                    HelpCommand.class));

    /** Another program, which has more commands. */
    public Commands with(String name, Class<?>... more) {
        return new Commands(
                name, Stream.concat(classes.stream(), Stream.of(more)).toList());
    }

    /** The parser for these arguments. It gets only the requested command where possible, as each costs start-up time. */
    public CommandLine parser(Pagetwin root, String... args) {
        CommandLine parser = new CommandLine(root).setCommandName(program);
        needed(args).forEach(parser::addSubcommand);
        parser.getSubcommands().values().forEach(OptionGroups::apply);
        return parser;
    }

    private List<Class<?>> needed(String... args) {
        for (Class<?> command : classes) {
            boolean needsAll = command == HelpCommand.class || command == CompletionCommand.class;
            if (args.length > 0 && name(command).equals(args[0]) && !needsAll) {
                return List.of(command);
            }
        }
        return classes;
    }

    private static String name(Class<?> command) {
        CommandLine.Command about = command.getAnnotation(CommandLine.Command.class);
        return about == null ? "" : about.name();
    }
}
