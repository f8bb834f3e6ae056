package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.model.fixture.Needs;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The error messages of the commands that run kernels. */
final class KernelRunCommandsTest {
    private static final Path FILE =
            Path.of(System.getProperty("pagetwin.root"), "counterexamples/mte/swap/unuse-forgets-restore.cex");

    @TempDir
    private Path cache;

    private static void isOneLine(CliRun result, String... parts) {
        assertThat(result.code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(result.out()).isEmpty();
        assertThat(result.err().lines()).hasSize(1);
        assertThat(result.err()).contains(parts);
    }

    @Test
    @Needs({"apt-get", "cc"})
    void anUnknownKernelIsNamed() {
        isOneLine(CliRun.of("replay", FILE, "--cache", cache, "--kernel", "six"), "six");
    }

    @Test
    void timeAndStepsExcludeEachOther() {
        isOneLine(
                CliRun.of("check", "--kernel", "6.12", "--for", "1m", "--steps", "5", "--cache", cache),
                "mutually exclusive");
    }

    @Test
    void rejectsAMissingFileBeforeBooting() {
        isOneLine(
                CliRun.of("replay", "--kernel", "6.12", "nowhere.cex", "--cache", cache),
                "nowhere.cex",
                "no such file");
    }
}
