package dev.pagetwin.checker.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.model.cex.CexPrinter;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.cex.OpText;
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
        expect(ExitCode.PASS, "ldg mm=A va=v0 granule=0 = 7", CliRun.of("replay", EXAMPLE));
        expect(ExitCode.PASS, "1 test passed, 1 seeded", CliRun.of("replay", EXAMPLE, "compressed-loses-longest-run"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            1 mmap len=3 = ok;fault va=v2;fault    | 0 | va=v0 write=yes page=p1
            mmap;fork;exit mm=C = rejected no-such-mm | 0 | child=B
            mmap;mremap                            | 0 | vas=2
            mmap mte=yes;fault;stg tag=15             | 0 | tag 15 can hide a stale tag
            shmem.mmap len=2                       | 0 | offsets=2
            bounds cont=2;mmap len=2;large.fault   | 0 | order=1 cont=2
            bounds devices=2;swapoff               | 0 | devices=2
            preset tiny-storage-swap;mmap          | 0 | regions=
            profile device=sync;mmap               | 0 | device=sync
            mmap;fault;load = 1                    | 1 | line 3: load gives 0
            mmap;;cow.reuse                        | 2 | :3: cow.reuse mm=A va=v0 is not possible: the PTE
            mmap;cow.reuse                         | 2 | :2: possible here: munmap
            mmap va=1 mte=yes;fault va=1;stg va=1 tag=10;ldg va=v1 = a | 0 | fault mm=A va=v1
            mmap mte=yes;fault;stg tag=10;ldg = 10      | 0 | granule=0 = a
            mmap;fault;store data=1;fork;finish;load mm=B = 1   | 0 | # B v0: read-only anon mapcount=2
            mmap;fault;fork                        | 0 | still in progress: A forking
            mmap;fault;3 fork                      | 0 | still in progress: A forking
            mmap;fault;munmap;load = 0;zap         | 0 | 5 zap
            mmap;fault;madvise advice=dontneed;finish;fault | 0 | 4 zap
            mmap len=2;fault va=1;store va=1 data=1;mremap len=2 to=2;finish;load va=3 = 1 | 0 | size=2
            mmap len=2;fault;collapse;finish       | 0 | collapse.install
            profile device=sync;mmap;fault;reclaim.add-to-swap;reclaim.unmap;reclaim.writeback;reclaim.drop;swapoff;finish;load = 0 | 0 | swapoff.finish
            shmem.mmap;shmem.add;pageout.isolate;pageout.writepage;swapoff;finish;swapon | 0 | shmem.unuse
            preset fork+split@linux-6.12;mmap len=2;large.fault;mprotect len=2 prot=ro;finish | 0 | mprotect.change-pte
            mmap;finish;mlock;mlock                | 0 | every step agrees
            mmap;finish mm=A                       | 2 | expected nothing after finish
            mmap;fault;madvise advice=dontneed;mmap va=1 | 2 | :4: in progress: A zapping; add 'finish' before this step
            mmap;fault;fork;load mm=B              | 2 | in progress: A forking; add 'finish'
            mmap va=1 mte=yes;stg va=1 tag=1       | 2 | the page needs a fault first; add 'fault va=v1' before
            mmap;fault;fork;finish;pin             | 2 | add 'cow.copy', 'cow.map' before
            mmap;fault;fork.begin                  | 2 | write 'fork' for fork.begin
            mmap;madvise.pageout                   | 2 | a whole call belongs in a litmus test
            mmap;split va=0                        | 2 | expected one of page=
            mmap;fault;madvise advice=pageout      | 3 | line 3: madvise changes nothing
            mmap;fault;lazy-free.mark;lazy-free.mark | 3 | line 4: lazy-free.mark changes nothing
            mmap;fault;madvise advice=pageout = ok | 0 | every step agrees
            mmap;fault;lazy-free.mark;store data=1;lazy-free.discard | 0 | line 5: lazy-free.discard failed EBUSY
            bounds order=2;mmap len=4 mte=yes;large.fault;stg tag=5;batch.free;stg va=1 tag=6;lazy-free.discard;fault;ldg = 0;ldg va=1 = 6 | 0 | # A v0: no-pte
            preset fork+split@linux-6.12;mmap len=2;large.fault;fork;finish;exit mm=B;finish;large-reuse | 2 | linux-6.12 has no such step
            preset fork+split@linux-7.3;mmap len=2;large.fault;fork;finish;exit mm=B;finish;large-reuse | 0 | large-reuse
            preset contpte+mprotect@linux-6.12;mmap len=2;large.fault;mprotect len=2 prot=ro;batch.protect | 2 | has no such step
            preset swap@linux-7.3;profile slotcache=on;mmap | 2 | has no swap slot cache
            bounds order=4 cont=16;mmap len=16;large.fault | 0 | v0..v15: writable anon large exclusive PTE_CONT
            bounds cont=16;mmap len=17;fault va=16;large.fault | 0 | order=4 page=p16
            bounds order=1 slots=2;profile save=unmap;mmap len=2 mte=yes;large.fault;stg tag=1;munmap;finish;reclaim.add-to-swap;reclaim.unmap va=1;reclaim.writeback | 0 | every step agrees
            mmap;stg                               | 2 | expected tag=
            mmap len=1 len=2                       | 2 | a second len=
            mmpa                                   | 2 | expected an operation
            mmap;bulk.fork                         | 2 | expected mm=
            mmap;bulk.fork mm=A child=B            | 2 | a bulk step needs the bounds line
            bounds colour=2;mmap                   | 2 | :1:8: found
            ;profile device=tape;mmap              | 2 | :2:16: found
            bounds vas=1;mmap va=v1                | 2 | expected v0
            mmap;bounds vas=2                      | 2 | settings come before
            """)
    void runsOrExplains(String lines, int code, String text, @TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("a.steps"), lines.replace(';', '\n'));
        expect(code, text, CliRun.of("replay", file, "--out", directory));
    }

    @ParameterizedTest
    @CsvSource({
        "adi/adi-zap-leaks-tags.cex, false",
        "mte/swap/unuse-forgets-restore.cex, true",
        "contpte/convert-not-atomic.cex, true",
        "fixed/large-swap-in-drops-tags.cex, true"
    })
    void takesACounterexampleWithoutItsHeader(String name, boolean needsSettings, @TempDir Path directory)
            throws Exception {
        Path original = Counterexamples.directory().resolve(name);
        Counterexample cex = Counterexamples.load(original);
        String settings = "bounds " + CexPrinter.formatBounds(cex.bounds()) + "\nprofile "
                + CexPrinter.formatProfile(cex.bounds().profile()) + "\n";
        String text = Files.readString(original);
        String body = text.substring(text.indexOf("---\n"));
        Path file = Files.writeString(directory.resolve("a.steps"), needsSettings ? settings + body : body);
        expect(ExitCode.PASS, OpText.of(cex.ops().getLast()), CliRun.of("replay", file));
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
        expect(ExitCode.PASS, "PASS", CliRun.of("replay", file, "--design", "mte-with-data", "--out", directory));
    }

    @Test
    void skipsAProfileThatTheDesignLacks(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("a.txt"), "profile save=writeback\nmmap\n");
        expect(ExitCode.INCONCLUSIVE, "does not support save=writeback", CliRun.of("replay", file, "--design", "adi"));
    }

    @Test
    void writesACounterexampleThatReplays(@TempDir Path directory) {
        expect(ExitCode.FAIL, "FAIL", CliRun.of("replay", EXAMPLE, "--design", "adi", "--out", directory));
        expect(ExitCode.FAIL, "breaks NoLeakedTagStorage", CliRun.of("replay", directory, "--design", "adi"));
    }

    @Test
    void keepsTheErrorsOfOtherFormats(@TempDir Path directory) throws IOException {
        expect(
                ExitCode.BAD_INPUT,
                "'cex 2'",
                CliRun.of("replay", Files.writeString(directory.resolve("a.cex"), "id a\n---\n1 mmap = ok\n---\n")));
    }
}
