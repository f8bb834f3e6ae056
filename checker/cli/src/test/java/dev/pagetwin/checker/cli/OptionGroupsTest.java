package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.cli.options.Interrupt;
import dev.pagetwin.checker.cli.options.Pagetwin;
import java.io.PrintWriter;
import java.io.Writer;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine.Model.OptionSpec;

class OptionGroupsTest {
    private static final Pattern OPTION = Pattern.compile("(?m)^  (?:-\\w,|   ) (--[\\w-]+)");

    @ParameterizedTest
    @ValueSource(strings = {"check", "explore", "replay", "shrink"})
    void helpListsEveryOptionOnceUnderItsTarget(String command) {
        String help = CliRun.of(command, "--help").out();
        assertThat(options(help)).containsExactlyInAnyOrderElementsOf(declared(command));
        List<String> mostUsed = under("Most used", help);
        assertThat(mostUsed).startsWith("--linux", "--patch", "--design").hasSizeLessThanOrEqualTo(6);
        assertThat(options(help)).startsWith(mostUsed.toArray(String[]::new));
        assertThat(under("For --linux", help)).startsWith("--config");
        assertThat(under("For a kernel image", help)).containsExactly("--kernel", "--modules");
        assertThat(under("For a design or a C file", help)).startsWith("--source");
        assertThat(under("General", help))
                .as("a new option needs a place in OptionGroups")
                .containsExactlyInAnyOrder("--help", "--version", "--stack-trace", "--quiet", "--progress");
        assertThat(help).as("an empty group").doesNotContain(":\n\n");
        assertThat(CliRun.of("help", command).out()).isEqualTo(help);
    }

    private static List<String> declared(String command) {
        Pagetwin root = new Pagetwin(new Interrupt(new PrintWriter(Writer.nullWriter())));
        return Commands.parser(root, command).getSubcommands().get(command).getCommandSpec().options().stream()
                .filter(option -> !option.hidden())
                .map(OptionSpec::longestName)
                .filter(name -> command.equals("check") || !name.matches("--fail-fast|--strategy"))
                .toList();
    }

    private static List<String> under(String heading, String help) {
        return options(help.split("\n" + heading + ":\n")[1].split("\n\n")[0]);
    }

    private static List<String> options(String text) {
        return OPTION.matcher(text).results().map(match -> match.group(1)).toList();
    }
}
