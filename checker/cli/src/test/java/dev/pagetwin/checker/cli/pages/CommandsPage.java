package dev.pagetwin.checker.cli.pages;

import static dev.pagetwin.checker.cli.pages.MarkdownTable.code;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Generates the manual's reference of commands from their help. */
public final class CommandsPage {
    private static final String INTRODUCTION = """
            # Commands

            `%1$s help COMMAND` prints the same for one command, with its options in groups. The release archive also has man pages.
            One more command is for maintainers: see `%1$s help %2$s`.

            | exit code | meaning |
            | --- | --- |
            """;

    private record Option(String syntax, String meaning) {}

    private CommandsPage() {}

    /** The page of one program. It leaves out a further program among the commands, which has its own page. */
    public static String text(CommandLine program) {
        CommandSpec root = program.getCommandSpec();
        List<CommandSpec> commands = new ArrayList<>();
        List<String> hidden = new ArrayList<>();
        for (CommandLine command : program.getSubcommands().values()) {
            if (command.getCommandSpec().usageMessage().hidden()) {
                hidden.add(command.getCommandName());
            } else if (command.getSubcommands().isEmpty()) {
                commands.add(command.getCommandSpec());
            }
        }
        assertThat(hidden).as("the introduction names one hidden command").hasSize(1);
        StringBuilder page = new StringBuilder(INTRODUCTION.formatted(root.qualifiedName(), hidden.get(0)));
        root.usageMessage()
                .exitCodeList()
                .forEach((exitCode, meaning) -> page.append("| " + exitCode.strip() + " | " + meaning + " |\n"));
        commands.forEach(command -> page.append(section(command)));
        return page + "\n## Options\n\n" + options(commands);
    }

    private static String section(CommandSpec command) {
        List<String> paragraphs = new ArrayList<>();
        paragraphs.add("## " + command.name());
        paragraphs.add(String.join(" ", command.usageMessage().header()));
        String[] description = command.usageMessage().description();
        // Several lines are a list in columns.
        paragraphs.add(description.length > 1 ? block(List.of(description)) : String.join("", description));
        command.positionalParameters()
                .forEach(parameter -> paragraphs.add(code(parameter.paramLabel()) + ": " + meaning(parameter)));
        List<String> examples = new ArrayList<>();
        for (String line : command.usageMessage().footer()) {
            if (line.startsWith("  ")) {
                examples.add(line.strip());
            }
        }
        paragraphs.add(examples.isEmpty() ? "" : block(examples));
        paragraphs.removeIf(String::isEmpty);
        return "\n" + String.join("\n\n", paragraphs) + "\n";
    }

    private static String block(List<String> lines) {
        return "```\n" + String.join("\n", lines) + "\n```";
    }

    /** Most options belong to several commands, and get one row for all. */
    private static MarkdownTable options(List<CommandSpec> commands) {
        Map<Option, List<String>> owners =
                new TreeMap<>(Comparator.comparing(Option::syntax).thenComparing(Option::meaning));
        for (CommandSpec command : commands) {
            for (OptionSpec option : command.options()) {
                if (!option.hidden() && !option.usageHelp() && !option.versionHelp()) {
                    String value = option.arity().max() == 0 ? "" : " " + option.paramLabel();
                    owners.computeIfAbsent(
                                    new Option(option.longestName() + value, meaning(option)), _ -> new ArrayList<>())
                            .add(command.name());
                }
            }
        }
        MarkdownTable table = new MarkdownTable("option", "commands", "meaning");
        owners.forEach((option, names) -> table.row(
                code(option.syntax()),
                names.size() == commands.size() ? "all" : String.join(", ", names),
                option.meaning()));
        return table;
    }

    private static String meaning(ArgSpec argument) {
        return String.join(" ", argument.description()).replace("%%", "%").replace("*", "\\*");
    }
}
