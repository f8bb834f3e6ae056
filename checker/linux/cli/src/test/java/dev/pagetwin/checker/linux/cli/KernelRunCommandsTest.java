package dev.pagetwin.checker.linux.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.cli.CliRun;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.model.fixture.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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
        isOneLine(LinuxCli.of("replay", FILE, "--cache", cache, "--kernel", "six"), "six");
    }

    @Test
    void timeAndStepsExcludeEachOther() {
        isOneLine(
                LinuxCli.of("check", "--kernel", "6.12", "--for", "1m", "--steps", "5", "--cache", cache),
                "mutually exclusive");
    }

    @Test
    void rejectsAMissingFileBeforeBooting() {
        isOneLine(
                LinuxCli.of("replay", "--kernel", "6.12", "nowhere.cex", "--cache", cache),
                "nowhere.cex",
                "no such file");
    }

    @Test
    void aDamagedBaselineIsRefusedBeforeAnySetup() throws IOException {
        for (String line : List.of("<<<<<<< HEAD", "=======", "||||||| base", ">>>>>>> topic", "lost tags with frok")) {
            Path known = Files.writeString(cache.resolve("known.txt"), "wrong data\n" + line + "\n");
            CliRun result = LinuxCli.of(
                    "check", "--tree", cache, "--cache", cache.resolve("new"), "--out", cache, "--baseline", known);
            assertThat(result.code()).isEqualTo(ExitCode.BAD_INPUT);
            assertThat(result.err()).hasLineCount(1).contains("known.txt:2: found ");
            assertThat(cache.resolve("new")).doesNotExist();
        }
    }

    @Test
    void bisectSkipsAnUntestableKernel() {
        CliRun result =
                LinuxCli.of("replay", FILE, "--kernel", cache.resolve("no-Image"), "--cache", cache, "--bisect");

        assertThat(result.code()).isEqualTo(ExitCode.BISECT_SKIP);
    }

    /** The tests run in the directory of their module. */
    @ParameterizedTest
    @ValueSource(strings = {"check", "explore", "replay unuse-forgets-restore", "shrink unuse-forgets-restore"})
    void withoutATargetTheCurrentDirectoryMustBeAKernelTree(String line) {
        String[] words = line.split(" ");

        isOneLine(
                LinuxCli.of((Object[]) words),
                "pagetwin: linux " + words[0] + ": the current directory is not the top of a Linux source tree",
                "--tree, --kernel or --source");
    }

    @Test
    void aProgramNeedsAKernel() throws IOException {
        isOneLine(
                LinuxCli.of("run", Files.writeString(cache.resolve("a.c"), "int main;\n")), "a program needs --kernel");
    }

    @Test
    void modelStepsDoNotRunOnAKernel() {
        Path steps = Path.of(System.getProperty("pagetwin.root"), "checker/example/swapoff.steps");

        isOneLine(LinuxCli.of("replay", steps, "--kernel", "6.12"), "model steps do not run");
        isOneLine(LinuxCli.of("run", steps), "found model steps, expected a litmus test");
    }
}
