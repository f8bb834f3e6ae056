package dev.pagetwin.checker.linux.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.cli.CliRun;
import dev.pagetwin.checker.cli.options.Interrupt;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.linux.guest.setup.FakeCache;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code linux check --kernel} when QEMU, the guest or the host misbehaves. */
@Timeout(600)
@Tag("slow")
class KernelFaultsTest {
    @TempDir
    private Path cache;

    @TempDir
    private Path out;

    @TempDir
    private Path regressions;

    @BeforeEach
    void fillCache() throws IOException {
        FakeCache.fill(cache);
        // For another page size, so that it is skipped and each defect meets the search.
        Finding finding = new Finding(
                Program.parse("setup; mmap"), new Failure(Failure.Kind.LOST_TAGS, "", 1, "none", "", null, 0));
        Files.writeString(regressions.resolve("a.cex"), new KernelCex("6.12", 16384, "none", finding).print());
    }

    @AfterEach
    void noProcessIsLeft() throws IOException {
        assertThat(Files.readAllLines(cache.resolve("pids")))
                .isNotEmpty()
                .allMatch(pid -> ProcessHandle.of(Long.parseLong(pid)).isEmpty());
    }

    private String[] arguments(String defect, Object... more) {
        return Stream.concat(
                        Stream.of(
                                "check",
                                "--kernel=6.12",
                                "--no-sandbox",
                                "--cache=" + cache,
                                "--out=" + out,
                                "--counterexamples=" + regressions,
                                "--append=" + defect),
                        Stream.of(more).map(String::valueOf))
                .toArray(String[]::new);
    }

    /** The fake misbehaves only in long programs, and the random strategy starts with one. */
    private CliRun check(String defect, Object... more) {
        return LinuxCli.of(
                Stream.concat(Stream.of(arguments(defect, more)), Stream.of("--strategy=random", "--steps=4"))
                        .toArray());
    }

    private List<Path> privateFiles() {
        return Directories.filesBelow(cache.resolve("private"));
    }

    private static void inconclusive(CliRun result, String reason) {
        assertThat(result.code()).as(result.toString()).isEqualTo(ExitCode.INCONCLUSIVE);
        assertThat(result.err()).isEmpty();
        assertThat(result.words()).containsOnlyOnce("INCONCLUSIVE: " + reason);
    }

    @Test
    void aKilledQemuIsInconclusive() {
        inconclusive(check("kill"), "QEMU was killed by SIGKILL");
    }

    @Test
    void garbageIsInconclusive() {
        inconclusive(check("garbage"), "the guest sent garbage");
    }

    @Test
    void aKernelWithoutSwapIsInconclusive() {
        inconclusive(check("no-swap"), "the kernel cannot swap");
    }

    @Test
    void aRunThatJudgesNothingIsInconclusiveAndCountsItsSkips() {
        CliRun result = LinuxCli.of((Object[]) arguments("none", "--verbose", "--steps=4"));
        inconclusive(result, "only 0 tests judged");
        assertThat(result.words())
                .contains(
                        "leaks of saved tags: needs CONFIG_SLUB_DEBUG",
                        "swap=brd,",
                        "not reached within the budget",
                        "baseline checker/linux/counterexamples/known/6.12.txt");
    }

    @Test
    void partOfTheSearchChargesKernelMemoryToCgroups() throws IOException {
        LinuxCli.of((Object[]) arguments("none", "--strategy=random", "--steps=2000"));
        assertThat(Files.readAllLines(cache.resolve("arguments")))
                .anyMatch(boot -> boot.contains("nokmem"))
                .anyMatch(boot -> !boot.contains("nokmem"));
    }

    @Test
    void aNewerQemuGetsOneCpuOfAFixedModel() throws IOException {
        Finding race = new Finding(
                Program.parse("setup cpus=2; mmap"), new Failure(Failure.Kind.LOST_TAGS, "", 1, "none", "", null, 0));
        Files.writeString(regressions.resolve("race.cex"), new KernelCex("6.12", 4096, "none", race).print());

        Path qemu = cache.resolve("qemu/qemu-system-aarch64");
        String script = Files.readString(qemu);
        Files.writeString(qemu, script.replace("version 10.0", "version 11.1"));
        assertThat(LinuxCli.of((Object[]) arguments("none", "--verbose", "--strategy=replay,random", "--steps=2000"))
                        .words())
                .contains(
                        "races on two CPUs: they may not repeat in QEMU 11.1",
                        "needs races on two CPUs: they may not repeat in QEMU 11.1");
        assertThat(cache.resolve("arguments")).content().doesNotContain("-smp 2", "-cpu max");

        Files.writeString(qemu, script);
        Files.delete(regressions.resolve("race.cex"));
        LinuxCli.of((Object[]) arguments("none", "--strategy=random", "--steps=2000"));
        assertThat(cache.resolve("arguments")).content().contains("-smp 2", "-cpu max");
    }

    @Test
    void aSettingThatTheKernelRefusesIsBadInput() {
        CliRun result = check("none", "--set=/sys/present=1", "--set=/sys/missing=2");
        assertThat(result.code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(result.err()).hasLineCount(1).contains("--set /sys/missing=2: the kernel returns ENOENT");
    }

    @Test
    void settingsAreInTheReplayCommandAndBelongToTheCampaign() {
        check("warn", "--resume", out, "--set=/sys/a=1", "--set=/sys/b=x=y z");
        assertThat(privateFiles().get(0)).content().contains("--set /sys/a=1 --set '/sys/b=x=y z'");

        CliRun other = check("warn", "--resume", out, "--set=/sys/a=2");
        assertThat(other.code()).isEqualTo(ExitCode.FAIL);
        assertThat(other.words()).contains(" 0 steps were saved");
    }

    @Test
    void aPanicAtBootFailsWithItsStack() {
        CliRun result = check("panic");
        assertThat(result.code()).isEqualTo(ExitCode.FAIL);
        assertThat(result.out()).contains("made_up_init+0x10", "FAIL: found 1 new failure: boot: Kernel panic");
    }

    @Test
    void aGuestThatHangsFails() {
        CliRun result = check("stall");
        assertThat(result.code()).isEqualTo(ExitCode.FAIL);
        assertThat(result.out()).contains("FAIL: stall");
    }

    @Test
    void aCrashStaysOutOfEveryReport() throws IOException {
        CliRun result = check(
                "warn",
                "--html",
                out,
                "--ktap",
                out.resolve("k"),
                "--sarif",
                out.resolve("s"),
                "--junit-xml",
                out.resolve("j"));
        assertThat(result.code()).isEqualTo(ExitCode.FAIL);
        assertThat(privateFiles()).hasSize(1);
        Path file = privateFiles().get(0);
        assertThat(file).content().contains("mmap", "pagetwin linux replay --kernel 6.12 --append warn");
        assertThat(Files.getPosixFilePermissions(file.getParent()))
                .isEqualTo(PosixFilePermissions.fromString("rwx------"));
        assertThat(result.out())
                .contains("security@kernel.org", file.toString())
                .doesNotContain("mmap");
        assertThat(Directories.filesBelow(out))
                .hasSize(5)
                .allSatisfy(report -> assertThat(report)
                        .content()
                        .contains("WARNING in made_up")
                        .doesNotContain("mmap"));

        CliRun shrunk = LinuxCli.of(
                "shrink", file, "--kernel=6.12", "--no-sandbox", "--cache", cache, "--append=warn", "--out", out);
        assertThat(shrunk.out())
                .contains("written to " + file.toString().replace(".cex", "-shrunk.cex"))
                .doesNotContain("mmap");
    }

    @Test
    void aBaselineAcceptsACrash() throws IOException {
        CliRun result = check("warn", "--baseline", Files.writeString(out.resolve("known"), "WARNING in made_up\n"));
        assertThat(result.words()).contains("known WARNING in made_up").doesNotContain("counterexamples/known");
        assertThat(privateFiles()).isEmpty();
    }

    @Test
    void aFailureIsSavedBeforeItIsShrunk() {
        CliRun result = check("warn-then-kill");
        inconclusive(result, "QEMU was killed");
        assertThat(privateFiles()).isNotEmpty().allSatisfy(file -> {
            assertThat(file).content().contains("WARNING in made_up");
            assertThat(result.out()).contains(file.toString());
        });
    }

    /** A file in the way fails every write as a full disk does, even for root. */
    @Test
    void aFailedWriteIsOneLineAndKeepsTheVerdict() throws IOException {
        Files.createFile(cache.resolve("private"));
        CliRun result = check("warn");
        assertThat(result.code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(result.err()).hasLineCount(1).contains("cannot be written");
        assertThat(result.out()).contains("FAIL: WARNING in made_up").doesNotContain("mmap", "written to");
    }

    @Test
    void anInterruptEndsTheSearch() throws Exception {
        StringWriter text = new StringWriter();
        PrintWriter writer = new PrintWriter(text);
        Interrupt interrupt = new Interrupt(writer);
        CompletableFuture<Integer> code = CompletableFuture.supplyAsync(
                () -> CliRun.exitCode(
                        writer,
                        writer,
                        interrupt,
                        LinuxCli.line(List.of(arguments("none", "--for=1h", "--progress=none")))),
                work -> new Thread(work).start());
        Path pids = cache.resolve("pids");
        while (!code.isDone()
                && (!Files.exists(pids) || Files.readAllLines(pids).size() < 2)) {
            Thread.sleep(20);
        }
        interrupt.request();
        assertThat(code.get()).isEqualTo(ExitCode.INCONCLUSIVE);
        assertThat(text.toString()).contains("INCONCLUSIVE: interrupted");
    }

    @Test
    void twoRunsWaitForTheCacheAndPrintTheSame() throws Exception {
        List<CompletableFuture<CliRun>> runs = new ArrayList<>();
        try (FileChannel lock =
                FileChannel.open(cache.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            lock.lock();
            for (int threads : List.of(1, 2)) {
                runs.add(CompletableFuture.supplyAsync(
                        () -> check("warn", "--threads", threads, "--seed", 1), work -> new Thread(work).start()));
            }
            Thread.sleep(2000);
            assertThat(runs).noneMatch(CompletableFuture::isDone);
            assertThat(cache.resolve("pids")).doesNotExist();
        }
        assertThat(runs.get(0).get().code()).isEqualTo(ExitCode.FAIL);
        assertThat(runs.get(0).get()).isEqualTo(runs.get(1).get());
    }

    @Test
    void aCampaignResumesWithItsSeedAndFailures() throws IOException {
        CliRun first = check("warn", "--resume", out);
        assertThat(first.code()).isEqualTo(ExitCode.FAIL);
        assertThat(out.resolve("private").toFile().listFiles())
                .singleElement()
                .satisfies(journal -> assertThat(Files.getPosixFilePermissions(journal.toPath()))
                        .isEqualTo(PosixFilePermissions.fromString("rwx------")));
        List<Path> files = privateFiles();
        Files.delete(files.get(0));

        assertThat(check("warn", "--resume", out).out())
                .containsPattern(" [1-9][\\d,]* steps? were saved")
                .startsWith(first.out().substring(0, first.out().indexOf("\n\n")));
        assertThat(privateFiles()).isEqualTo(files);
    }

    @Test
    void theGuestHasNoNetworkAndNoHostFiles() {
        check("no-swap");
        assertThat(cache.resolve("arguments"))
                .content()
                .contains("-nodefaults", "-no-user-config")
                .doesNotContain(" -net", " -nic", " -drive", " -device", " -virtfs", " -fsdev", " -semihosting");
    }
}
