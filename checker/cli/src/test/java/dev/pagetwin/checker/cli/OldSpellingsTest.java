package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.cli.options.Interrupt;
import dev.pagetwin.checker.common.result.ExitCode;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The command lines of version 3.0, in a build that has only the first program. */
class OldSpellingsTest {
    /** Unlike {@link CliRun#of}, this adds no option, which the suggested command would repeat. */
    private static void assertOnlyError(String error, String... arguments) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        PrintWriter errors = new PrintWriter(err);

        int code = Main.run(new PrintWriter(out), errors, new Interrupt(errors), arguments);

        assertThat(new CliRun(code, out.toString(), err.toString()))
                .isEqualTo(new CliRun(ExitCode.BAD_INPUT, "", "pagetwin: " + error + "\n"));
    }

    @ParameterizedTest
    @CsvFileSource(resources = "/dev/pagetwin/checker/cli/old-spellings.txt", delimiter = '|')
    void anOldSpellingGetsOneLineWithTheNewCommand(String old, String current) {
        assertOnlyError("this has moved in version 4.0; run: pagetwin " + current, old.split(" "));
    }

    @Test
    void theNewCommandCanBePastedIntoAShell() {
        assertOnlyError(
                "this has moved in version 4.0; run: pagetwin linux run --kernel 6.12 'mine.c -n 3'",
                "run",
                "--kernel",
                "6.12",
                "mine.c -n 3");
    }

    @Test
    void traceIsLeftOutOfTheNewCommand() {
        assertOnlyError(
                "--trace was removed in version 4.0; run: pagetwin linux replay --tree . a.cex",
                "replay",
                "--linux",
                ".",
                "--trace",
                "a.cex");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"linux", "linux check --tree .", "--quiet linux list calls", "help linux", "help linux check"})
    void theSecondProgramIsSaidToBeMissing(String line) {
        assertOnlyError(
                "linux: this build lacks the second program; it needs a checkout with checker/linux, or the release archive",
                line.split(" "));
    }

    @Test
    void aKernelsCounterexampleKeepsItsOptions(@TempDir Path directory) throws IOException {
        String file = Files.writeString(directory.resolve("a.cex"), "cex syscalls 1\n")
                .toString();

        assertOnlyError(
                "this has moved in version 4.0; run: pagetwin linux show --json " + file, "show", "--json", file);
    }

    @Test
    void stepFilesAndLitmusTestsGetACommandEach() {
        assertThat(CliRun.of("run", "a.steps", "b.litmus").err()).contains("pagetwin replay", "pagetwin linux run");
    }

    @Test
    void theValueOfAnOptionIsNoInput(@TempDir Path directory) {
        assertThat(CliRun.of("show", "unuse-forgets-restore", "--html", directory.resolve("run.litmus"))
                        .err())
                .contains("is named like a test");
    }

    @Test
    void theHelpPointsAtTheSecondProgram() {
        assertThat(CliRun.of("--help").out()).contains("see pagetwin linux --help");
    }
}
