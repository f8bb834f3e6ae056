package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.ExitCode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An interrupted command reports its partial results, and exits with code 3. */
class InterruptTest {
    private static final String BUG = "adi-save-does-nothing";

    @TempDir
    private static Path directory;

    private static Path file;

    @BeforeAll
    static void copy() throws IOException {
        CliRun.committed(directory, BUG);
        file = directory.resolve(BUG + ".cex");
    }

    /** Asked before it has begun: the earliest moment there is. */
    private static CliRun stopped(Object... arguments) {
        return CliRun.interrupted(arguments);
    }

    @Test
    void aCheckWritesTheRequestedReports() {
        Path pages = directory.resolve("pages");
        CliRun result = stopped(
                "check",
                "--preset",
                "tiny-swap",
                "--steps",
                "1000000",
                "--html",
                pages,
                "--junit-xml",
                directory.resolve("j.xml"),
                "--sarif",
                directory.resolve("s.sarif"));
        assertThat(result.code()).isEqualTo(ExitCode.INCONCLUSIVE);
        assertThat(result.words())
                .endsWith("INCONCLUSIVE: interrupted after 0 counterexamples and 0 random steps, no divergence so far");
        assertThat(pages.resolve("index.html"))
                .content()
                .contains("interrupted")
                .contains("</html>\n");
        assertThat(directory.resolve("j.xml")).content().contains("skipped").doesNotContain("<failure");
        assertThat(directory.resolve("s.sarif")).exists();
    }

    @Test
    void aCheckInJsonSaysThatItWasInterrupted() {
        CliRun result = stopped("check", "--preset", "tiny-swap", "--json");
        assertThat(result.code()).isEqualTo(ExitCode.INCONCLUSIVE);
        assertThat(result.out()).contains("\"interrupted\": true", "\"verdict\": \"inconclusive\"");
    }

    @Test
    void anExplorationNamesTheRemainingPresets() {
        CliRun result = stopped("explore", "--preset", "tiny-swap", "--preset", "tiny-sync");
        assertThat(result.code()).isEqualTo(ExitCode.INCONCLUSIVE);
        assertThat(result.words())
                .contains("tiny-swap, stopped at depth 0, interrupted", "interrupted before 1 preset");
    }

    @Test
    void aShrinkWritesItsPartialResult() throws IOException {
        Path target = directory.resolve("shrunk");
        CliRun result = stopped("shrink", file, "--out", target);
        assertThat(result.code()).isEqualTo(ExitCode.INCONCLUSIVE);
        assertThat(result.out()).contains("interrupted");
        assertThat(CliRun.of("show", target.resolve(file.getFileName())).code()).isEqualTo(ExitCode.PASS);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "review adi",
                "review tag-storage --policies",
            })
    void everyLongCommandEndsSoon(String line) {
        long startNanos = System.nanoTime();
        CliRun result = stopped((Object[]) line.split(" "));
        assertThat(result.code()).isEqualTo(ExitCode.INCONCLUSIVE);
        assertThat(System.nanoTime() - startNanos).isLessThan(TimeUnit.SECONDS.toNanos(60));
    }

    @Test
    void aReplayIsIncomplete() {
        assertThat(stopped("replay", directory).code()).isEqualTo(ExitCode.INCONCLUSIVE);
    }

    /** Where there is nothing to stop, nothing is said. */
    @Test
    void aCommandThatDoesNotPollStillPasses() {
        assertThat(stopped("list", "bugs").code()).isEqualTo(ExitCode.PASS);
    }

    /** In a process of its own, once it is known to search. */
    @Test
    @Tag("slow")
    void aSignalGivesPartialResults() throws IOException, InterruptedException {

        Path output = directory.resolve("output");
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        Main.class.getName(),
                        "explore",
                        "--preset",
                        "small-mix",
                        "--progress=plain")
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            for (int i = 0; i < 600 && !Files.readString(output).contains("small-mix, depth"); i++) {
                TimeUnit.MILLISECONDS.sleep(100);
            }
            process.destroy();
            assertThat(process.waitFor(120, TimeUnit.SECONDS)).isTrue();
        } finally {
            process.destroyForcibly();
        }
        assertThat(process.exitValue()).isEqualTo(ExitCode.INCONCLUSIVE);
        assertThat(Files.readString(output, StandardCharsets.UTF_8))
                .contains("pagetwin: interrupted, stopping; repeat to exit at once")
                .containsPattern("INCONCLUSIVE: small-mix, stopped at depth \\d+, interrupted");
    }
}
