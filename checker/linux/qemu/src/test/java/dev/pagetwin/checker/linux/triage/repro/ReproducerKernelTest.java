package dev.pagetwin.checker.linux.triage.repro;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.setup.Setup;
import dev.pagetwin.checker.linux.guest.vm.SnapshotTest;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.linux.series.kbuild.program.ProgramBuilder;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import dev.pagetwin.checker.linux.triage.cex.CReproducer;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Violation.Kind;
import dev.pagetwin.checker.litmus.syscall.Violation.Mismatch;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compiles every template, and runs it on Debian's 6.12. Some rows expect a wrong value, so that their programs fail.
 */
@Tag("qemu")
class ReproducerKernelTest {
    /**
     * The program; the kind, page, granule, found and allowed value of its failure, or its title; the arguments; the
     * exit status.
     */
    static final String ROWS = """
            setup; mmap mte=yes; stg tag=1; madvise.pageout; swapoff; ldg | LOST_TAGS 0 0 0 1 | /dev/zram0 | 0
            setup; mmap mte=yes; swapoff; ldg | LOST_TAGS 0 0 0 1 | | 4
            setup pages=16 order=4; mmap len=16; load | LOST_DATA 0 0 0 1 | | 4
            setup pages=16 order=4; mmap len=16; load | LOST_DATA 0 0 0 1 | --configure | 1
            setup pages=16 order=4; mmap len=16; load | LOST_DATA 0 0 0 1 | | 1
            setup pages=40 order=4 below=16; mmap len=16 mte=yes; stg len=16 granules=256 tag=1 vary=by-granule; split; thp; \
            mremap len=16 to=17 grow=1; mremap va=17 len=17 to=17 grow=1; read len=20 | LOST_TAGS 19 17 0 5 | --configure | 0
            setup; mmap; store data=1; fork child=B; store mm=B data=2; fork mm=B child=C; exit mm=B; store data=3; exit; \
            load mm=C | LOST_DATA 0 0 0 2 | | 0
            setup; mmap map=shared; fork child=B; store mm=B data=2; load | WRONG_DATA 0 0 2 0 | | 1
            setup; mmap map=shared; store granules=256 data=201; vm.write granule=1 data=6; file.write granule=2 data=202; \
            madvise.pageout; vm.read granule=2 | LOST_DATA 0 2 0 202 | | 0
            setup; mmap; store granules=256 data=201; load granule=9 | WRONG_DATA 0 9 201 202 | | 1
            setup; mmap; fork child=B fail-nth=2 | WARNING in f | --configure | 4
            setup; mmap; mprotect prot=ro; store | WRONG_FAULT 0 0 1 0 | | 1
            setup; mmap mte=yes; ptrace.poke tag=2; checked-load tag=1; checked-load tag=2 | WRONG_FAULT 0 0 3 0 | | 0
            setup; mmap mte=yes; stg granule=3 tag=2; migrate node=1 move=exclusive; migrate via=mbind; migrate node=1 via=migrate_pages; \
            ptrace.peek granule=3 | LOST_TAGS 0 3 0 2 | | 0
            setup; mmap; munmap; vm.read | WRONG_FAULT 0 0 4 0 | | 1
            setup; mprotect error=ENOMEM | WRONG_RESULT 0 0 -12 0 | | 1
            setup pages=4; mmap len=4; mlock len=4; munlock; madvise.dontneed-locked; vmlck | WRONG_VMLCK 0 0 4 3 | | 0
            setup pages=4 origin=32; mmap len=4 map=shared; fallocate; madvise.remove; file.write off=1 granule=2 data=7; \
            punch off=1 granule=3; truncate off=2; file.sync; mem.read va=1 granule=2 | LOST_DATA 0 2 0 7 | | 0
            setup pages=2 unchecked=yes sealed=yes; mmap map=shared; remap-file-pages off=1; mem.write data=3; file.resize off=1; \
            file.seal; file.read off=1 | LOST_DATA 0 0 0 3 | | 0
            setup pages=4 unchecked=yes; mmap len=4; uffd.register len=4 mode=missing+wp; load; uffd.copy wp=yes; uffd.protect; \
            uffd.move to=1; uffd.poison va=2; uffd.continue va=3; uffd.unregister; uffd.close; load va=1 | LOST_DATA 0 0 0 200 | | 0
            setup pages=2; mmap len=2; uffd.register len=2; uffd.zero len=2 | WRONG_RESULT 0 0 2 1 | | 1
            setup pages=3 tracking=async; mmap len=3; uffd.register len=3 mode=wp; uffd.protect len=3 wp=yes; store; uffd.protected len=3 | WRONG_RESULT 0 0 3 2 | | 0
            setup pages=4 tagged=yes; mmap len=4; store len=4 data=5 vary=by-page; mremap len=4 shrink=1; mremap len=3 to=3 shrink=2; \
            mprotect va=3 prot=rx; fork.idle count=2; load va=3 | LOST_DATA 0 0 0 5 | | 0
            setup unchecked=yes; mmap map=shared; remap-file-pages va-tag=9 | WRONG_RESULT 0 0 0 -22 | | 0
            setup pages=2; mmap len=2; mlock; munmap.all | WRONG_RESULT 0 0 4 0 | | 0
            setup pages=3 tracking=async; mmap len=3; store len=3; uffd.register len=3 mode=wp; uffd.scan len=3; store; \
            uffd.protected len=3 scan=yes | WRONG_RESULT 0 0 1 2 | | 0
            setup file=disk; mmap map=shared; direct.read granule=2 data=6; file.splice granule=2 | LOST_DATA 0 2 0 6 | | 0
            setup; mmap; pin; dma data=2; dma granule=1 data=3; unpin; direct.write granule=1 | LOST_DATA 0 1 0 3 | | 0
            setup; mmap map=shared; store data=1; inspect walk=numa_maps; inspect walk=pagemap_scan; inspect walk=move_pages; \
            inspect walk=get_mempolicy; inspect walk=futex; inspect walk=lseek; compact; shrink-slab; khugepaged; reclaim; \
            load | LOST_DATA 0 0 0 1 | --configure | 0
            setup swap=zram-backed; mmap; zram.writeback; load | LOST_DATA 0 0 1 0 | /dev/zram2 | 4
            setup; mmap map=shared; store; fork child=B; exit mm=B | leaked committed memory | | 0
            setup; mmap; fork child=B | WARNING in f | | 0
            setup; mmap | BUG: Bad rss-counter state | | 0
            setup; swapoff | Adding | /dev/zram0 | 1
            setup pages=2 hugetlb=4; mmap len=2; vm.write va=1 granule=255 data=4; read len=2 | LOST_DATA 1 255 0 4 | --configure | 0
            setup pages=2 unchecked=yes mglru=yes readahead=none; mmap len=2; madvise.guard-install; madvise.guard-remove; \
            madvise.free; madvise.dontneed; madvise.dontfork; madvise.dofork; madvise.wipeonfork; madvise.keeponfork; \
            madvise.populate-read; madvise.populate-write; madvise.hugepage; madvise.nohugepage; collapse; store len=2 data=1; \
            ksm len=2; madvise.unmergeable; vmsplice; vmsplice.close; madvise.cold; process-madvise len=2; madvise.willneed; \
            inspect; inspect walk=mincore; inspect walk=msync; inspect walk=smaps; inspect walk=clear_refs; zswap zswap=yes; sleep; \
            observe; mmap va=1 map=droppable; vm.read | LOST_DATA 0 0 0 1 | --configure | 0
            """;

    /** One boot serves all rows. */
    private static final String DRIVER = """
            #include <stdio.h>
            #include <sys/swap.h>
            #include <sys/wait.h>
            #include <unistd.h>
            static void run(char *path, char *argument)
            {
                int status;

                if (!fork())
                    _exit(execl(path, path, *argument ? argument : NULL, NULL));
                wait(&status);
                dprintf(1, "%s: %d\\n", path, WIFEXITED(status) ? WEXITSTATUS(status) : -1);
            }
            int main(void)
            {
            """;

    @TempDir
    private static Path directory;

    private final VmConfig vm = SnapshotTest.stock("6.12");
    private final Setup setup = SnapshotTest.setup();
    private final Reproducers reproducers =
            new Reproducers(new ProgramBuilder(setup, null, Overlay.NONE, Progress.NONE), directory, Stop.NEVER);

    private static KernelCex cex(String program, String failure) {
        if (!failure.matches("[A-Z_]+ \\d.*")) {
            return ShortReproducerTest.cex(program, failure);
        }
        int[] numbers = Stream.of(failure.split(" "))
                .skip(1)
                .mapToInt(Integer::parseInt)
                .toArray();
        return ShortReproducerTest.cex(
                program,
                new Mismatch(Kind.valueOf(failure.split(" ")[0]), numbers[0], numbers[1], numbers[2], List.of((long)
                        numbers[3])));
    }

    @Test
    void eachProgramCompilesWithoutWarningsAndHasItsResult() throws Exception {
        Map<String, byte[]> files = new LinkedHashMap<>();
        StringBuilder driver = new StringBuilder(DRIVER);
        List<String> expected = new ArrayList<>();
        try (Runner runner = new Runner(vm)) {
            for (String line : ROWS.lines().toList()) {
                String[] row = line.split(" *\\| *");
                String name = "row" + (expected.size() + 1);
                String source = ShortReproducer.of(cex(row[0], row[1]), runner).source();
                assertThat(warnings(Files.writeString(directory.resolve(name + ".c"), source)))
                        .as(source)
                        .isEmpty();
                files.putAll(reproducers.compile(name + ".c", source, List.of()));
                driver.append("run(\"/bin/" + name + "\", \"" + row[2] + "\");\n");
                expected.add("/bin/" + name + ": " + row[3]);
            }
        }
        driver.append("swapoff(\"/dev/zram0\"); run(\"/bin/row1\", \"/dev/zram0\");");
        expected.add("ok 1 lost tags # SKIP needs swap");
        files.putAll(reproducers.compile("driver.c", driver + "}\n", List.of()));
        try (Runner runner = new Runner(vm)) {
            assertThat(reproducers.run(runner, files, Call.of(CallType.SETUP))).contains(expected);
        }
    }

    private String warnings(Path file) {
        String include = "-isystem" + setup.libc().resolve("usr/include");
        return new Subprocess(
                        setup.toolchain().prefix() + "gcc",
                        "-O2",
                        "-Wall",
                        "-Wextra",
                        "-D_FORTIFY_SOURCE=2",
                        include,
                        include + "/aarch64-linux-gnu",
                        "-c",
                        "-o",
                        file + ".o",
                        file.toString())
                .run(file.getParent(), Duration.ofMinutes(1))
                .err();
    }

    @Test
    void aProgramThatFailsOnTheBaseTooIsNotWritten() {
        try (Runner runner = new Runner(vm)) {
            KernelCex cex = cex("setup swap=loop; mmap; swapoff swap=loop; load", "LOST_DATA 0 0 0 1");
            Reproducers.Reproducer chosen = reproducers.of(cex, runner, runner);
            assertThat(chosen.note()).endsWith("an ordinary program fails on the base.");
            assertThat(chosen.source()).isEqualTo(CReproducer.of(cex));
        }
    }
}
