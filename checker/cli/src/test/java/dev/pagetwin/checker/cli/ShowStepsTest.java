package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.model.cex.Counterexamples;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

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
        assertThat(CliRun.of("show", file).out()).contains("# Stopped at line 3: load gives 0");

        Path html = directory.resolve("a.html");
        CliRun.of("show", file, "--html", html);
        assertThat(html).content().contains("Stopped at line 3").doesNotContain("No failure");
    }
}
