package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.cli.options.Interrupt;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.model.fixture.Needs;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code pagetwin memory} on this machine's Linux, and on that Linux behind a layer with bugs. */
@EnabledOnOs(OS.LINUX)
@Needs("cc")
class MemoryCommandTest {
    private static final Path WRONG_KERNEL =
            Path.of(System.getProperty("pagetwin.root"), "checker/cli/src/test/c/wrong-kernel.c");

    /** As in wrong-kernel.c. */
    private enum Bug {
        HIDES_HOLE,
        REFUSES_EMPTY,
        WRONG_ERRNO,
        ROUNDS_DOWN,
        MOVE_LOSES_PAGE,
        IGNORES_DONTFORK,
        COPIES_SHARED,
        CRASHES,
        HANGS,
        ONLY_IN_DRIVER,
        NO_GROWTH_AT_32_GIB,
        LACKS_COLD,
        EXITS_AT_A_SIGNAL,
        CRASHES_AT_SHARED,
        EXIT_CLEARS_SHARED,
        SHARED_SPOILS_DONTNEED,
        REMEMBERS_EEXIST
    }

    @TempDir
    private Path temp;

    private static String compilerWith(Bug... bugs) {
        int bits = Stream.of(bugs).mapToInt(bug -> 1 << bug.ordinal()).sum();
        return "cc -Wl,--wrap=syscall,--wrap=kill,--wrap=_exit -DBUGS=" + bits + " " + WRONG_KERNEL;
    }

    private CliRun run(String compiler, Object... more) {
        List<Object> arguments = new ArrayList<>(List.of("memory", "--cc", compiler, "--out", temp.resolve("out")));
        arguments.addAll(List.of(more));
        return CliRun.of(arguments.toArray());
    }

    private static List<String> kindsOf(CliRun run) {
        return run.out()
                .lines()
                .filter(line -> line.matches("\\w+: .*:"))
                .map(line -> line.substring(0, line.length() - 1))
                .toList();
    }

    private Path script(String text) throws IOException {
        Path script = Files.writeString(temp.resolve("runner.sh"), "#!/bin/bash\n" + text + "\n");
        assertThat(script.toFile().setExecutable(true)).isTrue();
        return script;
    }

    private Subprocess.Result runC(String compiler, Path file) {
        String command = compiler + " -Wall -Werror -o program " + file + " && ./program";
        return new Subprocess("sh", "-c", command).inDirectory(temp).run(temp, Duration.ofMinutes(1));
    }

    /** The layer aborts at swap, and at a range outside the window. */
    @Test
    void linuxPassesAndMeetsNothingUnsafe() {
        CliRun run = run(compilerWith());

        assertThat(run.code()).as(run.out()).isEqualTo(ExitCode.PASS);
        assertThat(run.words())
                .contains("a range of ", "; 16 processes;", "not tested: ", "swap; ")
                .doesNotContain("no chain succeeded")
                .endsWith("PASS: no failure in 320 chains");
        assertThat(temp.resolve("out")).doesNotExist();
    }

    @Test
    void eachBugIsReportedOnceWithACFileThatFailsOnlyWithIt() throws IOException {
        String compiler = compilerWith(
                Bug.HIDES_HOLE,
                Bug.REFUSES_EMPTY,
                Bug.WRONG_ERRNO,
                Bug.ROUNDS_DOWN,
                Bug.MOVE_LOSES_PAGE,
                Bug.IGNORES_DONTFORK,
                Bug.COPIES_SHARED);

        CliRun run = run(compiler);

        assertThat(run.code()).isEqualTo(ExitCode.FAIL);
        assertThat(kindsOf(run))
                .contains(
                        "MADV_DONTNEED: no error (a hole)",
                        "mprotect: EINVAL (a length of 0)",
                        "mmap: EINVAL (MAP_FIXED_NOREPLACE, a mapped page)",
                        "munmap: page is mapped (a length in bytes)",
                        "mremap: wrong byte (MREMAP_FIXED)",
                        "fork: page is mapped (a DONTFORK page)",
                        "fork: wrong byte (a shared page)")
                .doesNotHaveDuplicates()
                .hasSizeLessThan(14);
        assertThat(run.words())
                .contains("madvise(page(0), PAGE, MADV_DONTNEED): expected ENOMEM, found 0")
                .doesNotContain("does not repeat");
        try (Stream<Path> files = Files.list(temp.resolve("out"))) {
            assertThat(files).hasSameSizeAs(kindsOf(run)).allSatisfy(file -> {
                assertThat(runC("cc", file)).isEqualTo(new Subprocess.Result(0, "PASS\n", ""));
                assertThat(runC(compiler, file).code()).isEqualTo(1);
            });
        }
    }

    @Test
    void aBaselineHoldsWithAnotherSeedAndHidesNoNewBugOfTheSameCall() {
        Path baseline = temp.resolve("known.txt");
        String known = compilerWith(Bug.HIDES_HOLE, Bug.MOVE_LOSES_PAGE, Bug.WRONG_ERRNO);
        assertThat(run(known, "--record-baseline", baseline, "--steps", 300_000).code())
                .isEqualTo(ExitCode.PASS);

        CliRun same = run(known, "--baseline", baseline, "--seed", 7, "--steps", 100_000);
        CliRun worse = run(
                compilerWith(Bug.HIDES_HOLE, Bug.MOVE_LOSES_PAGE, Bug.WRONG_ERRNO, Bug.COPIES_SHARED),
                "--baseline",
                baseline,
                "--steps",
                100_000);

        assertThat(same.code()).as(same.out()).isEqualTo(ExitCode.PASS);
        assertThat(same.words()).endsWith("known kinds");
        assertThat(worse.code()).isEqualTo(ExitCode.FAIL);
        assertThat(kindsOf(worse))
                .contains("MADV_DONTNEED: wrong byte (a shared page)")
                .allMatch(kind -> kind.contains("shared"));
    }

    @Test
    void theSearchGoesOnAfterACrashAndAHangAndLeavesNoProcess() throws IOException {
        Path pids = temp.resolve("pids");
        Path runner = script("(sleep 1000 & echo $! >>" + pids + "); echo $$ >>" + pids + "; exec \"$@\"");

        CliRun run = run(compilerWith(Bug.CRASHES, Bug.HANGS, Bug.HIDES_HOLE), "--steps", 60_000, "--", runner);

        assertThat(kindsOf(run))
                .contains("MADV_KEEPONFORK: crash", "MADV_DOFORK: hang", "MADV_DONTNEED: no error (a hole)");
        assertThat(run.out()).doesNotContain("does not repeat");
        assertGone(pids);
    }

    private static void assertGone(Path pids) throws IOException {
        // A zombie has no command.
        assertThat(Files.readAllLines(pids))
                .isNotEmpty()
                .allSatisfy(pid -> assertThat(ProcessHandle.of(Long.parseLong(pid))
                                .flatMap(process -> process.info().command()))
                        .isEmpty());
    }

    @Test
    void ctrlCEndsARunnerThatNeverAnswers() throws Exception {
        Path pids = temp.resolve("pids");
        Path runner = script("sleep 1000 & echo $! >" + pids + ".new; mv " + pids + ".new " + pids + "; wait");
        PrintWriter nowhere = new PrintWriter(Writer.nullWriter());
        Interrupt interrupt = new Interrupt(nowhere);
        StringWriter out = new StringWriter();

        CompletableFuture<Integer> code = CompletableFuture.supplyAsync(
                () -> CliRun.exitCode(new PrintWriter(out), nowhere, interrupt, "memory", "--", runner.toString()));
        while (!Files.exists(pids) && !code.isDone()) {
            TimeUnit.MILLISECONDS.sleep(20);
        }
        interrupt.request();

        assertThat(code.get()).isEqualTo(ExitCode.INCONCLUSIVE);
        assertThat(out.toString()).contains("interrupted");
        assertGone(pids);
    }

    @Test
    void aRunnerNeedsNoneOfAWorkersShortcuts() {
        assertThat(run(compilerWith(Bug.EXITS_AT_A_SIGNAL), "--steps", 40_000).code())
                .isEqualTo(ExitCode.PASS);
        assertThat(kindsOf(run(compilerWith(Bug.CRASHES_AT_SHARED), "--steps", 40_000)))
                .containsExactly("mmap: crash (MAP_SHARED)");
    }

    @Test
    void aRunnerThatPassesIsStartedOnce() throws IOException {
        Path starts = temp.resolve("starts");

        CliRun run = run("cc", "--steps", 40_000, "--", script("echo $1 >>" + starts + "; exec \"$@\""));

        assertThat(run.code()).isEqualTo(ExitCode.PASS);
        assertThat(Files.readAllLines(starts)).hasSize(1);
    }

    @Test
    @Tag("slow")
    void aWorkersShortcutsNeitherHideABugNorSpoilItsCFile() {
        CliRun run = run(compilerWith(Bug.EXIT_CLEARS_SHARED, Bug.SHARED_SPOILS_DONTNEED));

        assertThat(kindsOf(run))
                .anyMatch(kind -> kind.startsWith("exit: wrong byte"))
                .contains("MADV_DONTNEED: wrong byte (many pages)");
        assertThat(run.out()).doesNotContain("only once", "does not repeat");
    }

    @Test
    @Tag("slow")
    void withoutForkAFailureIsRepeatedInANewProcess() {
        CliRun run = run(
                compilerWith(Bug.REMEMBERS_EEXIST, Bug.WRONG_ERRNO),
                "--without",
                "fork",
                "--steps",
                60_000,
                "--seed",
                3);

        assertThat(kindsOf(run))
                .contains("mmap: EINVAL (MAP_FIXED_NOREPLACE, a mapped page)")
                .doesNotContain("EINVAL: only once");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 5})
    @Tag("slow")
    @Needs("flock")
    void aRunnerWithFewPlacesFindsTheSame(int places) throws IOException {
        Path runner = script("""
                for place in $(seq %d); do exec 9>%s/lock$place; flock -w 0.1 9 && exec "$@"; done
                exit 1""".formatted(places, temp));
        String compiler = compilerWith(Bug.HIDES_HOLE, Bug.MOVE_LOSES_PAGE, Bug.REFUSES_EMPTY, Bug.CRASHES);

        CliRun limited = run(compiler, "--steps", 30_000, "--", runner);

        assertThat(kindsOf(limited)).hasSizeGreaterThan(3);
        assertThat(limited.out()).isEqualTo(run(compiler, "--steps", 30_000).out());
    }

    @Test
    void aCFileThatDoesNotRepeatTheFailureIsSaidTo() {
        assertThat(run(compilerWith(Bug.ONLY_IN_DRIVER), "--steps", 30_000).out())
                .contains("MADV_DONTNEED: no error (a hole):", "The C file does not repeat the failure.");
    }

    @Test
    void theWindowMovesAndAMissingCallIsLeftOutOnlyOnRequest() {
        String compiler = compilerWith(Bug.NO_GROWTH_AT_32_GIB, Bug.LACKS_COLD);

        assertThat(kindsOf(run(compiler, "--steps", 20_000))).containsExactly("pageout: EINVAL");
        CliRun without = run(compiler, "--steps", 20_000, "--without", "pageout,fork");
        assertThat(without.code()).isEqualTo(ExitCode.PASS);
        assertThat(without.words()).contains("swap, fork, pageout;");
    }

    @Test
    void aConsoleMayEchoAndAddLinesAndStandardErrorIsNoAnswer() throws IOException {
        Path runner = script("""
                echo '@@ ready 0 4096 1 1 1 ;' >&2
                echo Booting
                { sed -u 'w /dev/fd/3' | "$@" | sed -u 's/$/\\r\\n[ 1.5] noise/'; } 3>&1 | cat""");

        assertThat(run("cc", "--steps", 1_000, "--", runner).code()).isEqualTo(ExitCode.PASS);
    }

    @Test
    void aConsoleThatLosesInputGivesNoVerdict() throws IOException {
        Path runner = script("sed -u /^M/d | \"$@\"");
        Path baseline = Files.writeString(temp.resolve("known.txt"), "mmap: crash\n");

        CliRun run = run("cc", "--steps", 1_000, "--", runner);

        assertThat(run.code()).isEqualTo(ExitCode.INCONCLUSIVE);
        assertThat(run.words()).contains("the runner loses or changes the driver's input or output");
        assertThat(run("cc", "--record-baseline", baseline, "--", runner).code())
                .isEqualTo(ExitCode.INCONCLUSIVE);
        assertThat(baseline).hasContent("mmap: crash");
    }

    @Test
    void aCompilersPathMayHaveASpace() throws IOException {
        Path compiler = Files.move(script("exec cc \"$@\""), temp.resolve("my cc"));

        assertThat(run(compiler.toString(), "--steps", 100).code()).isEqualTo(ExitCode.PASS);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            no-such-cc | true           | found no C compiler no-such-cc; install it, or name another with --cc
            cc -Dmain= | true           | cc cannot build a static program:
            cc         | no-such-runner | the runner does not start: found no executable no-such-runner
            cc         | cat            | cat ended before the driver answered; the driver is a static program for
            cc         | false          | false ended before the driver answered; the driver is a static program for
            """)
    void whatDoesNotStartGetsOneLine(String compiler, String runner, String message) {
        CliRun run = run(compiler, "--", runner);

        assertThat(run.code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(run.err().lines()).singleElement().asString().contains(message);
    }

    /** Leaves out each call in which QEMU differs from Linux. */
    @Test
    @Needs({"qemu-aarch64", "aarch64-linux-gnu-gcc"})
    void tagsAreDetectedAndTested() {
        CliRun run = run(
                "aarch64-linux-gnu-gcc",
                "--steps",
                10_000,
                "--without",
                "mremap,mprotect,dontneed,pageout,shared,noreplace,dontfork,wipeonfork",
                "--",
                "qemu-aarch64");

        assertThat(run.code()).as(run.out()).isEqualTo(ExitCode.PASS);
        assertThat(run.words()).contains("not tested: swap,").doesNotContain("no chain succeeded");
    }
}
