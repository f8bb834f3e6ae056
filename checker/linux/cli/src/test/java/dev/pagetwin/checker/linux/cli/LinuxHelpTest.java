package dev.pagetwin.checker.linux.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.cli.CliRun;
import dev.pagetwin.checker.cli.HelpText;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.common.text.Wrap;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The help of {@code pagetwin linux}. */
class LinuxHelpTest {
    private static List<String> commandsIn(String help) {
        return help.lines()
                .filter(line -> line.matches("  [a-z]+  .*"))
                .map(line -> line.strip().split(" ")[0])
                .toList();
    }

    @Test
    void theHelpOfTheFirstProgramListsTheSecond() {
        assertThat(commandsIn(CliRun.of("help").out()))
                .startsWith("check")
                .endsWith("linux")
                .doesNotContain("run", "setup");
    }

    @Test
    void listsEveryCommandButConform() {
        String help = LinuxCli.of("--help").out();

        assertThat(commandsIn(help))
                .containsExactly("check", "run", "replay", "explore", "shrink", "show", "list", "setup", "help");
        assertThat(CliRun.of("help", "linux").out()).isEqualTo(help);
        assertThat(LinuxCli.of("help").out()).isEqualTo(help);
        assertThat(CliRun.of("linux")).isEqualTo(new CliRun(ExitCode.BAD_INPUT, "", help));
    }

    @ParameterizedTest
    @ValueSource(strings = {"check", "run", "replay", "explore", "shrink", "show", "list", "setup", "conform"})
    void eachWayToAskShowsAnExampleAndTheExitCodes(String command) {
        CliRun result = LinuxCli.of(command, "--help");

        assertThat(result.code()).isZero();
        assertThat(result.out())
                .contains("Usage: pagetwin linux " + command, "Example", "  pagetwin linux " + command, "Exit codes:");
        assertThat(result.out().lines()).allMatch(line -> line.length() <= Wrap.WIDTH);
        assertThat(CliRun.of("help", "linux", command)).isEqualTo(result);
        assertThat(LinuxCli.of("help", command)).isEqualTo(result);
    }

    @ParameterizedTest
    @ValueSource(strings = {"check", "run", "explore", "replay", "shrink"})
    void listsEveryOptionOnceUnderItsTarget(String command) {
        HelpText help = new HelpText(LinuxCli.of(command, "--help").out());

        help.assertGroupsAllOptionsOf(LinuxCli.parser().getSubcommands().get(command));
        List<String> mostUsed = help.optionsUnder("Most used");
        assertThat(mostUsed).startsWith("--tree", "--patch").hasSizeLessThanOrEqualTo(6);
        assertThat(help.options()).startsWith(mostUsed.toArray(String[]::new));
        assertThat(help.optionsUnder("For --tree")).startsWith("--config");
        assertThat(help.optionsUnder("For a kernel image")).containsExactly("--kernel", "--modules");
        assertThat(help.optionsUnder("On the model")).startsWith("--source");
    }

    @Test
    void onlyCheckHasTheOptionsOfItsSearch() {
        assertThat(LinuxCli.of("run", "--help").out())
                .contains("--patch=", "--design=")
                .doesNotContain("--strategy");
        assertThat(LinuxCli.of("list", "--help").out()).doesNotContain("--strategy", "--fail-fast");
        assertThat(LinuxCli.of("check", "--help").out()).contains("--strategy", "--fail-fast");
    }

    @Test
    void suggestsTheClosestCommand() {
        String error =
                "pagetwin: help: found 'setpu', expected a command; did you mean setup? see pagetwin help linux\n";

        assertThat(CliRun.of("help", "linux", "setpu")).isEqualTo(new CliRun(ExitCode.BAD_INPUT, "", error));
    }

    @Test
    void completionKnowsItsCommandsAndOptions() {
        assertThat(CliRun.of("completion").out()).contains("linux check", "linux setup", "--tree");
    }
}
