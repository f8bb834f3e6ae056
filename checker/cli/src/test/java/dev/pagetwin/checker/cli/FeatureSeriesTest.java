package dev.pagetwin.checker.cli;

import static dev.pagetwin.checker.cli.FakeLinux.seed;
import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.guest.vm.FakeVm;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.model.fixture.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** New knobs and deleted lines, from the patch to the exit code. */
@Tag("slow")
@Needs("patch")
class FeatureSeriesTest {
    private static final String KNOB = "/proc/sys/vm/eager";
    private static final int MMAP = FakeVm.firstInstruction(CallType.MMAP);

    /** No call runs this instruction. */
    private static final int COLD = 9;

    private static FakeLinux linux;

    @TempDir
    private Path directory;

    @BeforeAll
    static void createTree(@TempDir Path root) throws IOException {
        linux = new FakeLinux(root, "");
        Map.of("cold", COLD, "hot", MMAP, "far", FakeVm.firstInstruction(CallType.KEEPONFORK))
                .forEach((name, instruction) ->
                        Output.write(root.resolve("linux/mm/" + name + ".c"), """
                        /* instruction %d */
                        void work(void)
                        {
                        lock();
                        /* instruction %d */
                        repair();
                        }
                        """.formatted(MMAP, instruction)));
    }

    @AfterAll
    static void stop() throws IOException {
        linux.close();
    }

    @BeforeEach
    void acceptNothing() {
        Output.write(directory.resolve("intended"), "");
    }

    /** The two searches for deleted lines get a sixth of the steps each. */
    private CliRun check(String diff) {
        return check(diff, 9000);
    }

    private CliRun check(String diff, int steps) {
        Finding fixed = new Finding(
                Program.parse("setup; mmap; madvise.keeponfork; load"),
                new Failure(Failure.Kind.LOST_TAGS, "", 2, "none", "", null, 0));
        Output.write(directory.resolve("old/a.cex"), new KernelCex("0.0", FakeVm.PAGE_SIZE, "none", fixed).print());
        Output.write(directory.resolve("a.diff"), diff);
        return linux.run(
                directory,
                "check",
                "--patch=a.diff",
                "--counterexamples=old",
                "--out=new",
                "--steps=" + steps,
                "--threads=1",
                "--baseline=intended",
                "--verbose");
    }

    /** With its other value, the sysctl leads to a return, and to this effect. */
    private CliRun checkSysctl(int initial, String effect) {
        String other = ";if " + KNOB + "=" + (1 - initial) + " ";
        String code = """
                static int eager = %1$d; /* the default */
                struct ctl_table table[] = { { .procname = "eager", .data = &eager } }; /* no code */
                /* instruction %2$d */
                void work(void)
                {
                %3$s
                if (eager != %1$d) // an instruction;
                /* instruction %4$d */
                return;
                }
                """.formatted(
                initial, MMAP, seed("file " + KNOB + " " + initial + other + "runs " + COLD + other + effect), COLD);
        return check("--- /dev/null\n+++ b/mm/knob.c\n@@ -0,0 +1,10 @@\n" + code.replaceAll("(?m)^", "+"), 2000);
    }

    @Test
    void aSysctlThatIsOnByDefaultAndWhoseOffBranchReturnsPasses() {
        CliRun result = checkSysctl(1, "shift 0");

        assertThat(result.code()).as("%s", result).isEqualTo(ExitCode.PASS);
        assertThat(result.words()).contains("eager (sysctl, default 1, searched with 0)", "5 of 5 changed lines ran");
    }

    @Test
    void aBugBehindAKnobThatIsOffFailsAndReplaysWithItsSetting() throws IOException {
        CliRun result = checkSysctl(0, "warning eager_bug on mmap map=shared");

        assertThat(result.code()).as("%s", result).isEqualTo(ExitCode.FAIL);
        Path cex = Directories.files(directory.resolve("new")).stream()
                .filter(file -> file.toString().endsWith(".cex"))
                .findFirst()
                .orElseThrow();
        assertThat(Files.readString(cex)).contains("eager_bug", "--set " + KNOB + "=1");
        assertThat(linux.run(directory, "replay", "--patch=a.diff", "--set=" + KNOB + "=1", cex)
                        .code())
                .isEqualTo(ExitCode.FAIL);
        assertThat(linux.run(directory, "replay", "--patch=a.diff", cex).code()).isEqualTo(ExitCode.PASS);
    }

    @Test
    void aKnobThatBreaksAProbedCallFailsUnlessThatIsIntendedForItsValue() throws IOException {
        String effect = "wrong-result on madvise.guard-install";
        assertThat(checkSysctl(0, effect).words()).contains("FAIL: found 1 new failure: lost guard regions");
        Files.delete(directory.resolve("intended"));
        checkSysctl(0, effect);
        assertThat(directory.resolve("intended")).content().contains("EINVAL with " + KNOB + "=1\n");
        assertThat(checkSysctl(0, effect).code()).isEqualTo(ExitCode.PASS);
    }

    @Test
    void aWarningOfAStoreHandlerFails() {
        CliRun result = checkSysctl(0, "warns");

        assertThat(result.code()).as("%s", result).isEqualTo(ExitCode.FAIL);
        assertThat(result.words()).contains("while booting with --set '" + KNOB + "=1'");
    }

    @Test
    void lockdepAlsoRunsWithTheOtherValueOfAKnob() {
        String code = """
                static int eager = 0; /* the default */
                struct ctl_table table[] = { { .procname = "eager", .data = &eager } }; /* no code */
                /* instruction %d */
                void work(void)
                {
                %s
                spin_lock(ptl); splat("if %s=1 warning inversion on mmap map=shared");
                }
                """.formatted(MMAP, seed("file " + KNOB + " 0"), KNOB);
        CliRun result =
                check("--- /dev/null\n+++ b/mm/knob.c\n@@ -0,0 +1,8 @@\n" + code.replaceAll("(?m)^", "+"), 6000);

        assertThat(result.code()).as("%s", result).isEqualTo(ExitCode.FAIL);
        assertThat(result.words()).contains("WARNING in inversion", "--lockdep", "--set '" + KNOB + "=1'");
    }

    private CliRun checkDeletion(String file) {
        return check("--- a/mm/%1$s.c\n+++ b/mm/%1$s.c\n@@ -6,2 +6 @@\n-repair();\n }\n".formatted(file));
    }

    @Test
    void aDeletedLineThatTheBaseNeverRunsIsNoPass() {
        CliRun result = checkDeletion("cold");

        assertThat(result.code()).as("%s", result).isEqualTo(ExitCode.INCONCLUSIVE);
        assertThat(result.words()).contains("never ran: deleted mm/cold.c:6 in work()");
    }

    @ParameterizedTest
    @CsvSource({"hot, false", "far, true"})
    void theBaseIsSearchedIfTheSamplesMissADeletedLine(String file, boolean searched) {
        CliRun result = checkDeletion(file);

        assertThat(result.code()).as("%s", result).isEqualTo(ExitCode.PASS);
        assertThat(result.words().contains("a further search of the base")).isEqualTo(searched);
    }

    /** Only the search of the base repeats that call. It runs only if the first search has found nothing. */
    @Test
    void thePatchedKernelMakesTheCallsThatRanADeletedLineOnTheBase() {
        CliRun result = check("--- a/mm/far.c\n+++ b/mm/far.c\n@@ -6,2 +6,2 @@\n-repair();\n }\n+// "
                + seed("warning unrepaired on madvise.keeponfork, madvise.keeponfork") + " \n");
        assertThat(result.code()).as("%s", result).isEqualTo(ExitCode.FAIL);
        assertThat(result.words()).contains("a further search of the base", "WARNING in unrepaired");
    }

    @Test
    void anAddedLineIsCoveredByCallsFoundOnTheBase() {
        CliRun result =
                check("""
                --- a/mm/far.c
                +++ b/mm/far.c
                @@ -6,2 +6 @@
                -repair();
                 }
                --- a/mm/hot.c
                +++ b/mm/hot.c
                @@ -6,2 +6,6 @@
                 repair();
                +%s
                +count();
                +/* instruction %d */
                +rarely();
                 }
                """.formatted(seed("reach " + COLD + " on madvise.keeponfork, madvise.keeponfork"), COLD));

        assertThat(result.words()).contains("a further search of the base", "4 of 4 changed lines ran");
    }
}
