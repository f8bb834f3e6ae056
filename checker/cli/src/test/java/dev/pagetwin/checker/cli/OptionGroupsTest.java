package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class OptionGroupsTest {
    @ParameterizedTest
    @ValueSource(strings = {"check", "explore", "replay", "shrink"})
    void helpListsEveryOptionOnceInItsGroup(String command) {
        HelpText help = new HelpText(CliRun.of(command, "--help").out());

        help.assertGroupsAllOptionsOf(CliRun.parser().getSubcommands().get(command));
        assertThat(help.optionsUnder("What to test")).startsWith("--design", "--classpath");
        assertThat(help.options()).startsWith("--design");
        assertThat(CliRun.of("help", command).out()).isEqualTo(help.text());
    }
}
