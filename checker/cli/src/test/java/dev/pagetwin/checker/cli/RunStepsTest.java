package dev.pagetwin.checker.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.model.cex.Counterexamples;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RunStepsTest {
    private static final Path EXAMPLE = Counterexamples.directory().resolveSibling("checker/example/swapoff.steps");

    private static void expect(int code, String text, CliRun result) {
        assertEquals(code, result.code(), result.toString());
        assertTrue((result.words() + result.err()).contains(text), result.toString());
    }

    @Test
    void showsEveryStep() {
        expect(ExitCode.PASS, "ldg mm=A va=v0 granule=0 = 7", CliRun.of("run", EXAMPLE));
        expect(ExitCode.PASS, "1 REPRODUCED", CliRun.of("replay", EXAMPLE, "compressed-loses-longest-run"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            1 mmap len=3 = ok;fault va=v2;fault    | 0 | va=v0 write=yes page=p1
            mmap;fork;exit mm=C = rejected no-such-mm | 0 | child=B
            mmap;mremap                            | 0 | vas=2
            shmem.mmap len=2                       | 0 | offsets=2
            bounds cont=2;mmap len=2;large.fault   | 0 | order=1 cont=2
            bounds devices=2;swapoff               | 0 | devices=2
            preset tiny-storage-swap;mmap          | 0 | regions=
            profile device=sync;mmap               | 0 | device=sync
            mmap;fault;load = 1                    | 1 | line 3: load gives 0
            mmap;;load                             | 2 | :3: load mm=A va=v0 is not possible: the PTE
            mmap;load                              | 2 | :2: possible here: munmap
            mmap;stg                               | 2 | expected tag=
            mmap len=1 len=2                       | 2 | a second len=
            mmpa                                   | 2 | expected an operation
            bounds colour=2;mmap                   | 2 | :1:8: found
            ;profile device=tape;mmap              | 2 | :2:16: found
            bounds vas=1;mmap va=v1                | 2 | expected v0
            mmap;bounds vas=2                      | 2 | settings come before
            """)
    void runsOrExplains(String lines, int code, String text, @TempDir Path directory) throws IOException {
        expect(code, text, CliRun.of("run", Files.writeString(directory.resolve("a.steps"), lines.replace(';', '\n'))));
    }

    @Test
    void skipsAProfileThatTheDesignLacks(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("a.txt"), "profile save=writeback\nmmap\n");
        expect(ExitCode.INCONCLUSIVE, "does not support save=writeback", CliRun.of("run", file, "--design", "adi"));
    }

    @Test
    void writesACounterexampleThatReplays(@TempDir Path directory) {
        expect(ExitCode.FAIL, "FAIL", CliRun.of("run", EXAMPLE, "--design", "adi", "--out", directory));
        expect(ExitCode.FAIL, "at step", CliRun.of("replay", directory, "--design", "adi"));
    }

    @Test
    void keepsTheErrorsOfOtherFormats(@TempDir Path directory) throws IOException {
        expect(
                ExitCode.BAD_INPUT,
                "found no kernel",
                CliRun.of("run", Files.writeString(directory.resolve("a.c"), "int main;\n")));
        expect(
                ExitCode.BAD_INPUT,
                "'cex 2'",
                CliRun.of("replay", Files.writeString(directory.resolve("a.cex"), "1 mmap = ok\n---\n")));
        expect(ExitCode.BAD_INPUT, "found model steps", CliRun.of("run", EXAMPLE, "--kernel", "6.12"));
    }
}
