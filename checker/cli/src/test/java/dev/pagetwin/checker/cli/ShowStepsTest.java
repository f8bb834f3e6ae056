package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.cli.options.Interrupt;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.model.cex.Counterexamples;
import java.io.BufferedWriter;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ShowStepsTest {
    private static final Path EXAMPLE = Counterexamples.directory().resolveSibling("checker/example/swapoff.steps");

    @TempDir
    private Path directory;

    @Test
    void printsAStepFileWithAllArguments() throws IOException {
        CliRun shown = CliRun.of("show", EXAMPLE);
        assertThat(shown.words()).contains("ldg mm=A va=v0 granule=0 = 7", "# No failure in 11 steps");
        Path copy = Files.writeString(directory.resolve("copy.steps"), shown.out());
        assertThat(CliRun.of("show", copy).out()).isEqualTo(shown.out());
    }

    @Test
    void readsStandardInput() throws IOException {
        InputStream original = System.in;
        System.setIn(new ByteArrayInputStream(Files.readAllBytes(EXAMPLE)));
        try {
            assertThat(CliRun.of("show", "-").out()).contains("# No failure in 11 steps");
        } finally {
            System.setIn(original);
        }
    }

    @Test
    void convertsStepsThatPassExceptToJson() {
        Path html = directory.resolve("a.html");
        Path itf = directory.resolve("a.itf.json");
        assertThat(CliRun.of("show", EXAMPLE, "--html", html, "--itf", itf).code())
                .isZero();
        assertThat(html).content().contains("No failure in 11 steps");
        assertThat(itf).content().contains("\"ok\"", "unuse mm=A va=v0 = ok");

        CliRun json = CliRun.of("show", EXAMPLE, "--json");
        assertThat(json.code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(json.err()).contains("no counterexample to print");
    }

    @Test
    void showsStepsThatFailAsACounterexample() {
        assertThat(CliRun.of("show", EXAMPLE, "--design", "adi").words()).contains("breaks NoLeakedTagStorage");
        assertThat(CliRun.of("show", EXAMPLE, "--design", "adi", "--json").out())
                .contains("hand-written steps");
    }

    @Test
    void saysThatTheLastStepsAreTheCleanup() throws IOException {
        String text = Files.readString(EXAMPLE).replaceFirst("(?s)\nswapoff\n.*", "\n");
        Path steps = Files.writeString(directory.resolve("swapped.steps"), text);
        Path html = directory.resolve("a.html");

        assertThat(CliRun.of("show", steps, "--design", "adi", "--html", html).words())
                .contains("fail in the cleanup");
        assertThat(html).content().contains("fail in the cleanup");
    }

    @Test
    void theTraceOfAWrongClaimIsAViolation() throws IOException {
        Path steps = Files.writeString(
                directory.resolve("wrong.steps"), Files.readString(EXAMPLE).replace("= 7", "= 5"));
        Path itf = directory.resolve("a.itf.json");

        CliRun.of("show", steps, "--itf", itf);

        assertThat(itf).content().containsPattern("\"status\": ?\"violation\"");
    }

    @Test
    void replayNamesTheStepFileThatFails() {
        assertThat(CliRun.of("replay", EXAMPLE, "--design", "adi", "--out", directory)
                        .out())
                .startsWith(EXAMPLE + ":");
    }

    @Test
    void errorsFollowAllOtherOutputIfBothGoToOneFile() throws IOException {
        Path bad = Files.writeString(directory.resolve("bad.steps"), "frobnicate\n");
        StringWriter combined = new StringWriter();
        PrintWriter err = new PrintWriter(combined);

        CliRun.exitCode(
                new PrintWriter(new BufferedWriter(combined)),
                err,
                new Interrupt(err),
                "replay",
                EXAMPLE.toString(),
                bad.toString(),
                "--progress=none");

        assertThat(combined.toString().lines()).last().asString().startsWith("pagetwin: " + bad);
    }

    @Test
    void theExitCodeIsNoVerdictAndTheHelpSaysSo() {
        assertThat(CliRun.of("show", EXAMPLE, "--design", "adi").code()).isZero();
        assertThat(CliRun.of("help", "show").words()).contains("Exits with 0 even if the steps fail");
    }

    @Test
    void theReplayCommandOfAFailureNamesTheDesign() throws IOException {
        Path html = directory.resolve("a.html");
        CliRun.of("show", EXAMPLE, "--design", "adi", "--html", html);
        assertThat(html).content().contains("swapoff.steps --design adi");
    }

    @Test
    void saysWhichLineHasAnotherResult() throws IOException {
        Path file = Files.writeString(directory.resolve("a.steps"), "mmap\nfault\nload = 1\nmunmap\n");
        assertThat(CliRun.of("show", file).out()).contains("# FAIL: line 3: load gives 0");

        Path html = directory.resolve("a.html");
        CliRun.of("show", file, "--html", html);
        assertThat(html).content().contains("FAIL: line 3").doesNotContain("No failure");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            PASS         | mte | mmap; fault; load = 0
            FAIL         | mte | mmap; fault; load = 1
            FAIL         | adi | mmap mte=yes; fault; stg tag=1; reclaim.add-to-swap; reclaim.unmap; munmap
            INCONCLUSIVE | mte | mmap; fault; madvise advice=pageout
            SKIP         | adi | profile save=writeback; mmap
            """)
    void givesTheVerdictOfReplay(String verdict, String design, String steps) throws IOException {
        Path file = Files.writeString(directory.resolve("a.steps"), steps.replace("; ", "\n"));
        assertThat(CliRun.of("replay", file, "--design", design, "--out", directory)
                        .out())
                .contains("  " + verdict + ": ");
        for (CliRun shown : List.of(
                CliRun.of("show", file, "--design", design), CliRun.of("show", file, "--design", design, "--quiet"))) {
            assertThat(shown.out().lines().toList().getLast()).startsWith("# " + verdict + ": ");
            assertThat(shown.out().contains("No failure")).isEqualTo(verdict.equals("PASS"));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"replay", "shrink"})
    void shrinksAWrongResultToAFileThatFailsAgain(String command) throws IOException {
        String steps = "mmap len=2 mte=yes; fault va=1; stg va=1 tag=2; fault; stg tag=6; fork; finish; ldg mm=B = 4";
        Path shrunk = shrink(command, steps);
        assertThat(Files.readAllLines(shrunk)).hasSize(2 + 4).last().isEqualTo("ldg mm=A va=v0 granule=0 = 4");
        CliRun again = CliRun.of("replay", shrunk, "--out", directory);
        assertThat(again.code()).isEqualTo(ExitCode.FAIL);
        assertThat(again.words()).contains("ldg gives 6");
    }

    @Test
    void aShrunkFileStillStoresTheValueThatItExpects() throws IOException {
        String steps =
                "mmap len=2 mte=yes; fault va=1; fault; stg tag=6; madvise advice=dontneed; finish; fault; ldg = 6";
        assertThat(shrink("replay", steps))
                .content()
                .contains("tag=6", "dontneed")
                .doesNotContain("va=v1");
    }

    @Test
    void shrinkTakesStepsThatDivergeAndHasNothingToDoForThoseThatPass() {
        assertThat(CliRun.of("shrink", EXAMPLE, "--design", "adi", "--out", directory)
                        .code())
                .isZero();
        assertThat(directory).isDirectoryContaining("glob:**.cex");
        assertThat(CliRun.of("shrink", EXAMPLE, "--out", directory).words()).contains("FAIL", "nothing to shrink");
    }

    private Path shrink(String command, String steps) throws IOException {
        Path file = Files.writeString(directory.resolve("a.steps"), steps.replace("; ", "\n"));
        Path out = directory.resolve("out");
        CliRun result = CliRun.of(command, file, "--out", out);
        assertThat(result.code()).as("%s", result).isEqualTo(command.equals("shrink") ? ExitCode.PASS : ExitCode.FAIL);
        try (Stream<Path> written = Files.list(out)) {
            return written.findFirst().orElseThrow();
        }
    }
}
