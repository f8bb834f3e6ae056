package dev.pagetwin.checker.linux.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.cli.CliRun;
import dev.pagetwin.checker.common.result.ExitCode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;

/** The commands that the first program suggests for those of version 3.0, in a build that has both programs. */
class NewSpellingsTest {
    @ParameterizedTest
    @CsvFileSource(resources = "/dev/pagetwin/checker/cli/old-spellings.txt", delimiter = '|')
    void theSuggestedCommandParses(String old, String current) {
        CliRun refused = CliRun.of((Object[]) old.split(" "));

        assertThat(refused.code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(refused.out()).isEmpty();
        // CliRun adds an option, which the suggestion keeps.
        assertThat(refused.err().replace(" --progress=none", ""))
                .hasLineCount(1)
                .endsWith("; run: pagetwin " + current + "\n");
        assertThat(CliRun.parser().parseArgs(current.split(" ")).unmatched()).isEmpty();
        assertThat(CliRun.of((Object[]) (current + " --help").split(" ")).code())
                .as("the new command is no old spelling")
                .isZero();
    }
}
