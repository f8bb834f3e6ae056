package dev.pagetwin.checker.linux.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.cli.CliRun;
import dev.pagetwin.checker.common.result.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The bug that the README claims shows on each kernel that it names. When Debian ships a fix, change the README. */
@Tag("qemu")
class ReleasedBugTest {
    private static final Path LITMUS = Path.of(
            System.getProperty("pagetwin.root"), "checker/linux/counterexamples/released/split-loses-tags.litmus");

    @ParameterizedTest
    @ValueSource(strings = {"6.1", "6.12", "7.3"})
    void splittingAPartlyTaggedFolioLosesItsTags(String kernel, @TempDir Path out) throws IOException {
        Path emptyBaseline = Files.createFile(out.resolve("empty.txt"));
        CliRun run = LinuxCli.of("run", "--kernel", kernel, "--baseline", emptyBaseline, "--out", out, LITMUS);
        assertThat(run.code()).as(run.toString()).isEqualTo(ExitCode.FAIL);
        // Shrinking keeps only the calls that the failure needs.
        assertThat(run.words()).contains("split mm=A", "FAIL: found 1 new failure: lost tags");
    }
}
