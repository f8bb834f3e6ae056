package dev.pagetwin.checker.linux.cli;

import static dev.pagetwin.checker.linux.cli.FakeLinux.seed;
import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.cli.CliRun;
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
import java.util.stream.Stream;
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

    private CliRun check(String diff, int steps, String... options) {
        Finding fixed = new Finding(
                Program.parse("setup; mmap; madvise.keeponfork; load"),
                new Failure(Failure.Kind.LOST_TAGS, "", 2, "none", "", null, 0));
        Output.write(directory.resolve("old/a.cex"), new KernelCex("0.0", FakeVm.PAGE_SIZE, "none", fixed).print());
        Output.write(directory.resolve("a.diff"), diff);
        Stream<String> usual = Stream.of(
                "--patch=a.diff",
                "--counterexamples=old",
                "--out=new",
                "--steps=" + steps,
                "--threads=1",
                "--baseline=intended",
                "--verbose");
        return linux.run(
                directory, "check", Stream.concat(usual, Stream.of(options)).toArray());
    }

    /** With its other value, the sysctl leads to a return, and to this effect. */
    private CliRun checkSysctl(String effect, String... options) {
        String other = ";if " + KNOB + "=1 ";
        String code = """
                static int eager = 0; /* the default */
                struct ctl_table table[] = { { .procname = "eager", .data = &eager } }; /* no code */
                /* instruction %d */
                void work(void)
                {
                %s
                if (eager != 0) // an instruction;
                /* instruction %d */
                return;
                }
                """.formatted(MMAP, seed("file " + KNOB + " 0" + other + "runs " + COLD + other + effect), COLD);
        return check(
                "--- /dev/null\n+++ b/mm/knob.c\n@@ -0,0 +1,10 @@\n" + code.replaceAll("(?m)^", "+"), 2000, options);
    }

    @Test
    void aLineBehindANewKnobIsUncoveredAndTheReportSuggestsSet() {
        CliRun result = checkSysctl("warning eager_bug on mmap map=shared");
        assertThat(result.code()).as("%s", result).isEqualTo(ExitCode.INCONCLUSIVE);
        assertThat(result.words())
                .contains("the new knob eager guards", "--set /proc/sys/.../eager=VALUE")
                .doesNotContain("eager_bug");
    }

    @Test
    void aPassWithALineThatNeverRanNamesItAndSuggestsSet() {
        String diff = """
                --- a/mm/hot.c
                +++ b/mm/hot.c
                @@ -6,2 +6,7 @@
                 repair();
                +one();
                +two();
                +three();
                +/* instruction %d */
                +rarely();
                 }
                """;
        CliRun result = check(diff.formatted(COLD), 2000);
        assertThat(result.code()).as("%s", result).isEqualTo(ExitCode.PASS);
        assertThat(result.words()).contains("3 of 4 changed lines ran", "mm/hot.c:11", "--set PATH=VALUE");
    }

    @Test
    void aBugBehindAKnobFailsAndReplaysWithSet() throws IOException {
        CliRun result = checkSysctl("warning eager_bug on mmap map=shared", "--set=" + KNOB + "=1");
        assertThat(result.code()).as("%s", result).isEqualTo(ExitCode.FAIL);
        Path cex = Directories.filesBelow(directory.resolve("new")).stream()
                .filter(file -> file.toString().endsWith(".cex"))
                .findFirst()
                .orElseThrow();
        assertThat(Files.readString(cex)).contains("eager_bug", KNOB + "=1");
        assertThat(linux.run(directory, "replay", "--patch=a.diff", "--set=" + KNOB + "=1", cex)
                        .code())
                .isEqualTo(ExitCode.FAIL);
        assertThat(linux.run(directory, "replay", "--patch=a.diff", cex).code()).isEqualTo(ExitCode.PASS);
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
