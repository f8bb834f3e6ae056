package dev.pagetwin.checker.linux.cli;

import static dev.pagetwin.checker.linux.cli.FakeLinux.patch;
import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.cli.CliRun;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.guest.vm.FakeVm;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.model.fixture.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The build messages of a command with {@code --tree}. */
@Tag("slow")
@Needs("patch")
class LinuxBuildTest {
    @TempDir
    private Path directory;

    private FakeLinux linux;

    @BeforeEach
    void createTree() throws IOException {
        linux = new FakeLinux(directory, "warning old_bug on mlock, mremap");
        Finding fixed = new Finding(
                Program.parse("setup; mmap; load"), new Failure(Failure.Kind.LOST_TAGS, "", 2, "none", "", null, 0));
        Output.write(directory.resolve("a.cex"), new KernelCex("0.0", FakeVm.PAGE_SIZE, "none", fixed).print());
    }

    @AfterEach
    void stop() throws IOException {
        System.clearProperty("pagetwin.env.LLVM");
        linux.close();
    }

    private CliRun replay(String... patches) {
        Output.write(directory.resolve("series.mbox"), String.join("", patches));
        return linux.run(directory, "replay", "--patch=series.mbox", "--fail-under=0", directory.resolve("a.cex"));
    }

    @Test
    void aBrokenMiddlePatchAndANewWarningAreNamedButDoNotFail() {
        String[] series = {
            patch("mm: use it", "mmap", "error();"),
            FakeLinux.replacing("mm: declare it", "mmap", "error();", "declare();"),
            patch("mm: be careless", "munmap", "warning();")
        };
        for (CliRun result : List.of(replay(series), replay(series))) {
            assertThat(result.code()).as("%s", result).isEqualTo(ExitCode.PASS);
            assertThat(result.words())
                    .contains("patch 1/3 mm: use it: does not compile", "mm/mmap.c:5:2: error: as requested")
                    .contains("mm/munmap.c:5:2: warning: as requested")
                    .endsWith("patch 1/3 does not compile; 1 new compiler warning")
                    .doesNotContain("declare it: does not compile");
        }
    }

    @Test
    void aBrokenBaseIsInconclusiveUnlessTheSeriesRepairsIt() {
        Output.write(directory.resolve("linux/mm/broken.c"), "error();\n");
        CliRun result = replay(patch("mm: count", "mmap", "count(mm);"));
        assertThat(result.code()).as("%s", result).isEqualTo(ExitCode.INCONCLUSIVE);
        assertThat(result.err()).contains("without the series either", "mm/broken.c:1:2: error: as requested");

        CliRun repaired = replay(patch("mm: repair", "mmap", "declare();"));
        assertThat(repaired.code()).as("%s", repaired).isEqualTo(ExitCode.PASS);
        assertThat(repaired.words()).contains("mm/broken.c:1:2: error: as requested");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        yes | expected 1, a suffix such as -19, or a directory
        -0 | found no working clang-0, ld.lld-0 on PATH
        /nowhere/ | has no clang; give a directory with clang and ld.lld
        /a b/ | kbuild does not accept a space
        """)
    void aWrongLlvmIsRefusedInOneLine(String value, String message) {
        CliRun argument = linux.run(directory, "check", "LLVM=" + value);
        System.setProperty("pagetwin.env.LLVM", value);
        for (CliRun result : List.of(argument, linux.run(directory, "check"))) {
            assertThat(result.code()).isEqualTo(ExitCode.BAD_INPUT);
            assertThat(result.err()).hasLineCount(1).contains(message);
        }
    }

    @Test
    void eachFormOfLlvmSelectsClang() throws IOException {
        for (String tool : List.of("clang", "ld.lld", "clang-99", "ld.lld-99")) {
            Files.createSymbolicLink(directory.resolve("bin/" + tool), directory.resolve("bin/fake-tool"));
        }
        for (String value : List.of("1", "-99", directory + "/bin/")) {
            System.setProperty("pagetwin.env.LLVM", value);
            assertThat(replay(patch("mm: count", "mmap", "count(mm);")).words()).contains("built with clang", "PASS");
        }
        System.setProperty("pagetwin.env.LLVM", "");
        assertThat(replay(patch("mm: count", "mmap", "count(mm);")).words())
                .contains("PASS")
                .doesNotContain("built with clang");
    }
}
