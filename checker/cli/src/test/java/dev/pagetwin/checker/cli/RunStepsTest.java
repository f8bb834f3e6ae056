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
        expect(ExitCode.PASS, "1 test passed, 1 seeded", CliRun.of("replay", EXAMPLE, "compressed-loses-longest-run"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            1 mmap len=3 = ok;fault va=v2;fault    | 0 | va=v0 write=yes page=p1
            mmap;fork;exit mm=C = rejected no-such-mm | 0 | child=B
            mmap;mremap                            | 0 | vas=2
            mmap mte=yes;stg tag=15                | 0 | tag 15 can hide a stale tag
            shmem.mmap len=2                       | 0 | offsets=2
            bounds cont=2;mmap len=2;large.fault   | 0 | order=1 cont=2
            bounds devices=2;swapoff               | 0 | devices=2
            preset tiny-storage-swap;mmap          | 0 | regions=
            profile device=sync;mmap               | 0 | device=sync
            mmap;fault;load = 1                    | 1 | line 3: load gives 0
            mmap;;cow.reuse                        | 2 | :3: cow.reuse mm=A va=v0 is not possible: the PTE
            mmap;cow.reuse                         | 2 | :2: possible here: munmap
            mmap va=1 mte=yes;stg va=1 tag=10;ldg va=v1 = a | 0 | fault mm=A va=v1
            mmap mte=yes;stg tag=10;ldg = 10       | 0 | granule=0 = a
            mmap;store data=1;fork;load mm=B = 1   | 0 | # B v0: read-only anon mapcount=2
            mmap;fault;fork.begin                  | 0 | still in progress: A forking
            mmap;fault;3 fork                      | 0 | still in progress: A forking
            mmap;fault;munmap;load = 0;zap         | 0 | 5 zap
            mmap;fault;munmap;load = 0             | 2 | make it in a .litmus file
            mmap len=2;store va=1 data=1;mremap len=2 to=2;load va=3 = 1 | 0 | size=2
            mmap;fault;fork;pin                    | 0 | cow.copy
            mmap;fault;swapoff                     | 0 | swapon
            mmap len=2;fault;collapse              | 2 | or write collapse.begin
            mmap;madvise.pageout                   | 2 | make that call in a .litmus file
            mmap;split va=0                        | 2 | for va=, make the call in a .litmus file
            mmap;fault;madvise advice=pageout      | 3 | line 3: madvise changes nothing
            mmap;fault;lazy-free.mark;lazy-free.mark | 3 | line 4: lazy-free.mark changes nothing
            mmap;fault;madvise advice=pageout = ok | 0 | every step agrees
            mmap;fault;lazy-free.mark;store data=1;lazy-free.discard | 0 | line 5: lazy-free.discard failed EBUSY
            bounds order=2;mmap len=4 mte=yes;large.fault;stg tag=5;batch.free;stg va=1 tag=6;lazy-free.discard;ldg = 0;ldg va=1 = 6 | 0 | # A v0: no-pte
            preset fork+split@linux-6.12;mmap len=2;large.fault;fork;exit mm=B;large-reuse | 2 | linux-6.12 has no such step
            preset fork+split@linux-7.3;mmap len=2;large.fault;fork;exit mm=B;large-reuse | 0 | large-reuse
            preset contpte+mprotect@linux-6.12;mmap len=2;large.fault;mprotect len=2 prot=ro;batch.protect | 2 | has no such step
            preset swap@linux-7.3;profile slotcache=on;mmap | 2 | has no swap slot cache
            bounds order=4 cont=16;mmap len=16;large.fault | 0 | v0..v15: writable anon large exclusive PTE_CONT
            bounds cont=16;mmap len=17;fault va=16;large.fault | 0 | order=4 page=p16
            bounds order=1 slots=2;profile save=unmap;mmap len=2 mte=yes;large.fault;stg tag=1;munmap;reclaim.add-to-swap;reclaim.unmap va=1;reclaim.writeback | 0 | every step agrees
            mmap;stg                               | 2 | expected tag=
            mmap len=1 len=2                       | 2 | a second len=
            mmpa                                   | 2 | expected an operation
            mmap;bulk.fork                         | 2 | bulk steps belong in a .cex file
            bounds colour=2;mmap                   | 2 | :1:8: found
            ;profile device=tape;mmap              | 2 | :2:16: found
            bounds vas=1;mmap va=v1                | 2 | expected v0
            mmap;bounds vas=2                      | 2 | settings come before
            """)
    void runsOrExplains(String lines, int code, String text, @TempDir Path directory) throws IOException {
        expect(code, text, CliRun.of("run", Files.writeString(directory.resolve("a.steps"), lines.replace(';', '\n'))));
    }

    @Test
    void aDesignNeedNotMakeTheAllocationThatFails(@TempDir Path directory) throws IOException {
        String steps = """
                bounds order=1 slots=2
                profile device=sync
                mmap len=2 mte=yes
                large.fault
                reclaim.add-to-swap
                reclaim.unmap va=0
                reclaim.unmap va=1
                large.writeback-fails at=1 = ok
                """;
        Path file = Files.writeString(directory.resolve("a.steps"), steps);
        expect(ExitCode.PASS, "PASS", CliRun.of("run", file, "--design", "mte-with-data", "--out", directory));
    }

    @Test
    void skipsAProfileThatTheDesignLacks(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("a.txt"), "profile save=writeback\nmmap\n");
        expect(ExitCode.INCONCLUSIVE, "does not support save=writeback", CliRun.of("run", file, "--design", "adi"));
    }

    @Test
    void writesACounterexampleThatReplays(@TempDir Path directory) {
        expect(ExitCode.FAIL, "FAIL", CliRun.of("run", EXAMPLE, "--design", "adi", "--out", directory));
        expect(ExitCode.FAIL, "breaks NoLeakedTagStorage", CliRun.of("replay", directory, "--design", "adi"));
    }

    @Test
    void keepsTheErrorsOfOtherFormats(@TempDir Path directory) throws IOException {
        expect(
                ExitCode.BAD_INPUT,
                "a program needs --kernel",
                CliRun.of("run", Files.writeString(directory.resolve("a.c"), "int main;\n")));
        expect(
                ExitCode.BAD_INPUT,
                "'cex 2'",
                CliRun.of("replay", Files.writeString(directory.resolve("a.cex"), "1 mmap = ok\n---\n")));
        expect(ExitCode.BAD_INPUT, "model steps do not run", CliRun.of("run", EXAMPLE, "--kernel", "6.12"));
    }
}
