package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

/** The options in the help of a command. */
public record HelpText(String text) {
    private static final Pattern OPTION = Pattern.compile("(?m)^  (?:-\\w,|   ) (--[\\w-]+)");

    public List<String> options() {
        return OPTION.matcher(text).results().map(match -> match.group(1)).toList();
    }

    public List<String> optionsUnder(String heading) {
        return new HelpText(text.split("\n" + heading + ":\n")[1].split("\n\n")[0]).options();
    }

    /** Each option of the command is listed once, and only the global ones are without a group. */
    public void assertGroupsAllOptionsOf(CommandLine command) {
        assertThat(options())
                .containsExactlyInAnyOrderElementsOf(command.getCommandSpec().options().stream()
                        .map(OptionSpec::longestName)
                        .toList());
        assertThat(optionsUnder("General"))
                .as("a new option needs a place in the command's OptionGroups")
                .containsExactlyInAnyOrder("--help", "--version", "--stack-trace", "--quiet", "--progress");
        assertThat(text).as("an empty group").doesNotContain(":\n\n");
    }
}
