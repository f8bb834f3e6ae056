package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.ExitCode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An option that needs a missing engine says how to get it. */
class EngineTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "explore --engine spark | --engine spark: this build has no Spark; run checker/pagetwin of a "
                        + "checkout, which builds it",
                "explore --engine flink | --engine flink: no such engine; use local or spark",
                "explore --shards 3 | --shards: needs --engine spark",
                "check --steps 5 --master local | --master: needs --engine spark",
            })
    void reportsAMissingEngineInOneLine(String args, String line) {
        CliRun result = CliRun.of((Object[]) args.split(" "));
        assertThat(result.err()).isEqualTo("pagetwin: " + line + System.lineSeparator());
        assertThat(result.out()).isEmpty();
        assertThat(result.code()).isEqualTo(ExitCode.BAD_INPUT);
    }
}
