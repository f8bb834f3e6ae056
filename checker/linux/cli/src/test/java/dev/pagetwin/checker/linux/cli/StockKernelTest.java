package dev.pagetwin.checker.linux.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.cli.CliRun;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.setup.KernelCache;
import dev.pagetwin.checker.linux.guest.setup.Mirror;
import dev.pagetwin.checker.linux.guest.setup.Setup;
import dev.pagetwin.checker.linux.guest.vm.Setting;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.conform.Recordings;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Fetches stock 6.12 and runs fixed programs on it, which can lose only their own tags. */
@Tag("qemu")
class StockKernelTest {
    private static final String PROGRAM =
            "setup; mmap mte=yes; store data=1; stg tag=3; read; madvise.pageout; swapoff; read";

    /** The image's header is padded to one segment; {@code _stext} follows. */
    private static final int STEXT_OFFSET = 0x10000;

    private static final int NOP = 0xd503201f;
    private static final int BL = 0x94000000;
    private static final int BL_DISTANCE = 0x03ffffff;

    private final KernelCache cache = KernelCache.standard();

    private CliRun run(int code, Object... arguments) {
        CliRun result = LinuxCli.of(arguments);
        assertThat(result.code()).as(result.toString()).isEqualTo(code);
        return result;
    }

    private Runner boot(String... settings) {
        Setup setup = new Setup(cache, new Mirror(null, Mirror.KEYRING, false), _ -> {}, _ -> {}, Stop.NEVER);
        return new Runner(setup.prepare(List.of("6.12"), null).vm().withSettings(Setting.parse(List.of(settings))));
    }

    private static String read(Runner runner, String path) {
        return runner.vm().read(path).allText().strip();
    }

    @Test
    void settingsComeAfterOursAndBeforeSwapAndHold() {
        try (Runner runner = boot(
                "/sys/block/zram0/comp_algorithm=zstd",
                "/proc/sys/vm/mmap_min_addr=4096",
                "/sys/kernel/mm/no-such-file=1",
                "/proc/sys/vm/swappiness=much",
                "/sys/kernel/debug/fault_around_bytes=8192")) {
            assertThat(((VmConfig) runner.image()).refusedSettings(runner.vm()).values())
                    .containsExactly("ENOENT", "EINVAL");
            assertThat(runner.run(Program.parse("setup; tune knob=fault-around; mmap; store; madvise.pageout; load"))
                            .judgedCalls())
                    .isEqualTo(5);
            assertThat(read(runner, "/sys/block/zram0/comp_algorithm")).contains("[zstd]");
            assertThat(read(runner, "/proc/sys/vm/mmap_min_addr")).isEqualTo("4096");
            assertThat(read(runner, "/sys/kernel/debug/fault_around_bytes")).isEqualTo("8192");
        }
    }

    @Test
    void codeThatRunsByDefaultIsNotTurnedOff() {
        try (Runner runner = boot()) {
            runner.run(Program.parse("setup; mmap; store data=1; ksm"));
            assertThat(read(runner, "/sys/kernel/mm/ksm/pages_skipped")).matches("[1-9]\\d*");
            assertThat(read(runner, "/proc/sys/kernel/randomize_va_space")).isEqualTo("2");
            assertThat(read(runner, "/proc/1/maps")).containsPattern("-10{12} rw-p .*\\[stack]");
            assertThat(read(runner, "/proc/sys/vm/overcommit_memory")).isEqualTo("0");
            assertThat(read(runner, "/proc/sys/vm/compaction_proactiveness")).isEqualTo("20");
            assertThat(read(runner, "/proc/sys/vm/compact_unevictable_allowed")).isEqualTo("1");
        }
    }

    /** Reclaim outside the programs' cgroup would take such pages, and their slots would look like a leak. */
    @Test
    void betweenProgramsNoPageCanBeSwappedOut() {
        try (Runner runner = boot()) {
            runner.run(Program.parse(PROGRAM));
            runner.vm().settle();
            assertThat(read(runner, "/proc/vmstat").lines()).contains("nr_inactive_anon 0", "nr_active_anon 0");
        }
    }

    @Test
    void directIoHolesAndZramWritebackReachTheirDevices() {
        try (Runner runner = boot()) {
            Outcome outcome =
                    runner.run(Program.parse("setup pages=3 file=disk swap=zram-backed; mmap map=shared; store data=1;"
                            + " file.read io=direct; file.write data=2 io=direct; load; punch; load;"
                            + " mmap va=1 mte=yes; stg va=1 tag=3; direct.read va=1 data=4; direct.write va=1;"
                            + " madvise.pageout va=1; zram.writeback; read va=1"));
            assertThat(outcome.failures()).isEmpty();
            assertThat(outcome.judgedCalls()).isEqualTo(14);
            assertThat(read(runner, "/sys/block/zram2/bd_stat")).matches("\\d+ +1 +[1-9]");
        }
    }

    @Test
    void aMemoryHogSwapsAndSurvives() {
        try (Runner runner = boot()) {
            Trace trace = runner.run(Program.parse("setup; memory-hog")).trace();
            assertThat(Objects.requireNonNull(trace.completion(1)).seen().result())
                    .isZero();
            assertThat(read(runner, "/proc/vmstat")
                            .lines()
                            .filter(line -> line.matches("pgsteal_(anon|direct) [1-9]\\d+")))
                    .hasSize(2);
        }
    }

    /** The first call ends after the second unless it gets the CPU back. */
    @Test
    void aSecondPreemptionLetsTheFirstCallFinish() {
        try (Runner runner = boot()) {
            for (int resume : List.of(0, 20_000)) {
                Trace trace = runner.run(Program.parse(
                                "setup pages=128; mmap len=128; madvise.populate-write len=64 race=1 delay=20000;"
                                        + " madvise.populate-write va=64 len=64 resume=" + resume))
                        .trace();
                assertThat(Objects.requireNonNull(trace.completion(2)).end()
                                < Objects.requireNonNull(trace.completion(3)).end())
                        .isEqualTo(resume > 0);
            }
        }
    }

    /** Otherwise a correct kernel loses the data. Some of QEMU's CPU models get this wrong. */
    @Test
    void aStoreAfterALoadMakesThePteDirty() {
        long readOnly = 1 << 7;
        try (Runner runner = boot()) {
            Trace trace = runner.run(Program.parse("setup; mmap map=shared; load; store data=1"))
                    .trace();
            assertThat(Stream.of(2, 3).map(call -> Objects.requireNonNull(trace.pageTables(call))[0] & readOnly))
                    .containsExactly(readOnly, 0L);
        }
    }

    /** Each needs its own code in the executor, which would otherwise fail unnoticed, as a SKIP. */
    @Test
    void theRarerSettingsAndCallsWork(@TempDir Path temp) throws IOException {
        Program program = Program.parse(
                "setup pages=2 below=1 tagged=yes origin=44 sealed=yes; mmap len=2 map=shared mte=yes;"
                        + "store len=2 data=1; stg tag=3; migrate node=1; numa.scan; mprotect prot=ro; read len=2; file.udmabuf off=1");
        Finding finding = new Finding(program, new Failure(Failure.Kind.LOST_TAGS, "", 7, "none", "", null, 0));
        Path file = Files.writeString(temp.resolve("rare.cex"), new KernelCex("6.12", 4096, "none", finding).print());
        assertThat(run(ExitCode.PASS, "replay", file, "--kernel=6.12").out())
                .contains("PASS: no new failure in 1 counterexample\n");
    }

    @Test
    void anInjectedBugIsDetectedAndShrunk(@TempDir Path temp) throws IOException {
        Finding finding = new Finding(
                Program.parse(PROGRAM), new Failure(Failure.Kind.LOST_TAGS, "", 7, "at swapoff", "", null, 0));
        Path file =
                Files.writeString(temp.resolve("swapoff.cex"), new KernelCex("6.12", 4096, "none", finding).print());
        assertThat(run(ExitCode.PASS, "replay", file, "unuse-forgets-restore", "--kernel=6.12")
                        .out())
                .contains("PASS: no new failure in 2 counterexamples\n");

        byte[] code = Files.readAllBytes(cache.kernel("6.12").image());
        try (Runner runner = boot()) {
            assertThat(removeRestoreAtSwapoff(code, read(runner, "/proc/kallsyms")))
                    .isPositive();
        }
        Path image = Files.write(temp.resolve("Image"), code);
        Path modules = cache.kernel("6.12").modules();
        assertThat(run(ExitCode.FAIL, "replay", file, "unuse-forgets-restore", "--kernel", image, "--modules", modules)
                        .out())
                .contains(
                        "lost tags at call 7", "forgets-restore.cex:\n  FAIL", "FAIL: found 1 new failure: lost tags");

        run(ExitCode.PASS, "shrink", file, "--kernel", image, "--modules", modules);
        assertThat(KernelCex.parse(
                                "shrunk",
                                Files.readString(Path.of(file.toString().replace(".cex", "-shrunk.cex"))))
                        .finding()
                        .program()
                        .calls())
                .hasSizeLessThan(7);
    }

    /** Replaces the calls of arch_swap_restore in unuse_pte with NOPs, and returns their number. */
    private static int removeRestoreAtSwapoff(byte[] image, String kallsyms) {
        Map<String, Long> addresses = new LinkedHashMap<>();
        NavigableMap<Long, String> names = new TreeMap<>();
        kallsyms.lines().map(line -> line.split("\\s+")).forEach(words -> {
            long address = Long.parseUnsignedLong(words[0], 16);
            addresses.put(words[2], address);
            names.put(address, words[2]);
        });
        long start = addresses.getOrDefault("_stext", 0L) - STEXT_OFFSET;
        long callee = addresses.getOrDefault("arch_swap_restore", 0L) - start;
        ByteBuffer code = ByteBuffer.wrap(image).order(ByteOrder.LITTLE_ENDIAN);
        int removed = 0;
        for (int at = 0; at + Integer.BYTES <= image.length; at += Integer.BYTES) {
            boolean calls = code.getInt(at) == (BL | (int) (callee - at) / Integer.BYTES & BL_DISTANCE);
            Map.Entry<Long, String> caller = calls ? names.floorEntry(start + at) : null;
            // The compiler may inline unuse_pte into unuse_pte_range.
            if (caller != null && caller.getValue().startsWith("unuse_pte")) {
                code.putInt(at, NOP);
                removed++;
            }
        }
        return removed;
    }

    @Test
    void aLitmusTestThatInjectsFailuresIsSkippedWithAdvice(@TempDir Path out) throws IOException {
        Path test = Files.writeString(out.resolve("t.litmus"), "mmap\nstore fail-nth=*\n");
        assertThat(run(ExitCode.INCONCLUSIVE, "run", "--kernel=6.12", test).words())
                .contains("CONFIG_FAULT_INJECTION", "--tree can inject them");
    }

    @Test
    void theModelConforms(@TempDir Path out) throws IOException {
        Path recording = out.resolve("arrows.tsv");
        assertThat(run(
                                ExitCode.PASS,
                                "conform",
                                "recorded",
                                "contpte/exit",
                                "--kernel=6.12",
                                "--verbose",
                                "--record",
                                recording)
                        .out())
                .contains(
                        "both   swap-entry no-folio exclusive saved-tags swap-count=1\n",
                        "PASS: the model follows Linux 6.12.");
        // The first line names the kernel's exact version.
        assertThat(Files.readString(recording).lines().skip(1))
                .as("the recorded arrows; conformance.md says how to renew them")
                .containsExactlyElementsOf(
                        Recordings.committed().get(0).text().lines().skip(1).toList());
    }

    @Test
    void aLitmusTestNamesTheDetoursOfTheExecutor(@TempDir Path out) throws IOException {
        Path test = Files.writeString(out.resolve("t.litmus"), """
                setup unchecked=yes
                mmap len=2
                mprotect va=1 prot=ro
                mremap len=2 to=4
                vm.read va=2
                reclaim len=256
                """);
        assertThat(run(ExitCode.PASS, "run", "--kernel", "6.12", "--out", out, test)
                        .words())
                .contains(
                        "mremap: refused as a whole, and then made in parts (Linux returned EFAULT)",
                        "vm.read: signal=error stands for the error of a system call (Linux returned EFAULT)",
                        "reclaim: ran out of pages or time")
                .doesNotContain("mmap:", "mprotect:");
    }

    /** The plugin and the kernel count faults independently. */
    @Test
    void aLitmusTestMeasuresCalls(@TempDir Path out) throws IOException {
        Path test = Files.writeString(out.resolve("t.litmus"), """
                setup order=cont
                mmap len=cont+2
                w: store len=cont+2 data=1
                large: observe len=cont
                small: observe va=cont
                checked-load tag=3
                p: mprotect len=cont+2 prot=rx
                m: mremap len=cont+2 shrink=2
                read len=cont+2
                require w:faults=3 w:vmstat.pgfault=3 w:hugepages-cont.anon_fault_alloc=1 w:hugepages-pmd.nr_anon=0
                require large:order=cont small:order=0 p:tlbi>0 m:smaps.Rss=-8 w:instructions>1000
                require p:tlbi.broadcast=p:tlbi p:tlbi.local=0
                """);
        Path unmapped = Files.writeString(out.resolve("unmapped.litmus"), """
                setup swap=loop order=cont
                mmap len=2 map=shared
                fallocate
                allocated: observe
                hole: observe va=1
                mmap va=2 len=2 mte=yes
                store va=2 len=2 data=1
                madvise.pageout va=2
                out: observe va=2
                fork child=B
                migrate va=3 node=1 move=exclusive
                kept: observe va=3
                migrate va=3 node=1
                mprotect va=3 prot=none
                moved: observe mm=B va=3
                hidden: observe va=3
                require allocated:swapbacked allocated:order=0 hole:!swapbacked
                require out:swapcache out:mte-tagged out:mapcount=0
                require kept:node=0 moved:node=1
                require hidden:!valid hidden:read-only
                """);
        assertThat(run(ExitCode.PASS, "run", "--kernel", "6.12", "--out", out, test, unmapped)
                        .out())
                .contains("3 claims hold", "4 claims hold", "instructions include slab debugging")
                .containsOnlyOnce("had no effect")
                .contains("order=4 had no effect: the file");
    }

    @Test
    void aProgramOfTwoFilesShowsItsOutputAndItsTagFault(@TempDir Path work) throws IOException {
        Path main = Files.writeString(work.resolve("main.c"), """
                #include <stdio.h>
                #include <stdlib.h>
                #include <sys/mman.h>
                #include <sys/prctl.h>
                #include "lib/util.h"
                int main(int argc, char **argv)
                {
                    char *page = mmap(0, 4096, PROT_READ | PROT_WRITE | PROT_MTE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

                    prctl(PR_SET_TAGGED_ADDR_CTRL, PR_TAGGED_ADDR_ENABLE | PR_MTE_TCF_SYNC, 0, 0, 0);
                    printf("%s %s\\n", getenv("GREETING"), argv[1]);
                    return *with_tag(page);
                }
                """);
        Path lib = Files.createDirectory(work.resolve("lib"));
        Files.writeString(lib.resolve("util.h"), "char *with_tag(char *pointer);");
        Path util = Files.writeString(lib.resolve("util.c"), "char *with_tag(char *p) { return p + (3L << 56); }");
        assertThat(run(ExitCode.BAD_INPUT, "run", "--kernel", "6.12", main, util)
                        .err())
                .contains("quote all C files");
        assertThat(run(ExitCode.FAIL, "run", "--kernel", "6.12", "GREETING=hello " + main + " " + util + " world")
                        .out())
                .contains("killed by SIGSEGV", "| hello world", "si_code 9 (SEGV_MTESERR), address 0x0300");
    }
}
