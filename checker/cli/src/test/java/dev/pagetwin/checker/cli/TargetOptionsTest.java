package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.cli.options.Interrupt;
import dev.pagetwin.checker.cli.options.Pagetwin;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.fixture.Needs;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** An option that is given is either used or rejected with exit 2. */
class TargetOptionsTest {
    private static final String UNUSE = "unuse-forgets-restore";
    private static final List<String> TARGET_OPTIONS =
            List.of("--design", "--classpath", "--source", "--linux", "--patch", "--kernel", "--modules");

    /** Valid arguments for each mode of a command. A command that is not listed runs without arguments. */
    private static final Map<String, List<String>> MODES = Map.of(
            "check",
            List.of("--steps 1", "--steps 1 --design mte"),
            "run",
            List.of(Counterexamples.directory().resolve("litmus/adi/zap.litmus").toString()),
            "replay",
            List.of(UNUSE),
            "show",
            List.of(UNUSE, UNUSE + " --json", UNUSE + " --quiet"),
            "shrink",
            List.of(UNUSE + " --out TEMP"),
            "explore",
            List.of("--depth 1", "--depth 1 --spec-only", "--depth 1 --bug " + UNUSE),
            "review",
            List.of("adi"),
            "list",
            List.of("bugs", "kernels"),
            "conform",
            List.of("--kernel 6.12"),
            "setup",
            List.of("", "--kconfig"));

    @TempDir
    private Path temp;

    /** The target does not exist, so a command that uses it must fail just as one that rejects it. */
    @TestFactory
    @Needs({"apt-get", "cc"})
    @Tag("slow")
    List<DynamicTest> noCommandIgnoresATargetOption() {
        CommandLine root = Commands.parser(new Pagetwin(new Interrupt(new PrintWriter(Writer.nullWriter()))));
        List<DynamicTest> tests = new ArrayList<>();
        for (String command : root.getSubcommands().keySet()) {
            for (String mode : MODES.getOrDefault(command, List.of(""))) {
                TARGET_OPTIONS.forEach(option -> tests.add(rejected(command + " " + mode, option, "nonexistent")));
            }
        }
        assertThat(root.getSubcommands().keySet()).containsAll(MODES.keySet());
        return tests;
    }

    @TestFactory
    List<DynamicTest> anOptionOfAnotherModeIsRejected() {
        return List.of(
                rejected("check --kernel 6.12", "--preset", "tiny"),
                rejected("check --kernel 6.12", "--design", "mte"),
                rejected("check --kernel 6.12", "--patch", "a.patch"),
                rejected("check --kernel 6.12 --engine spark", "--shards", "2"),
                rejected("check --kernel 6.12", "--master", "local"),
                rejected("check --steps 1", "--run", "a.litmus"),
                rejected("check --steps 1", "--append", "quiet"),
                rejected("check --steps 1", "--cache", "TEMP"),
                rejected("check --steps 1", "--lcov", "TEMP/lcov"),
                rejected("check --kernel 6.12", "--config", "TEMP/config"),
                rejected("check --linux TEMP", "--preset", "tiny"),
                rejected("check --linux TEMP", "--modules", "TEMP"),
                rejected("replay " + UNUSE + " --kernel 6.12", "--before", "1"),
                rejected("replay " + UNUSE + " --kernel 6.12 --gdb", "--debug-info", "mm"),
                rejected("list bugs", "--preset", "tiny-swap"),
                rejected("shrink a.cex", "--baseline", "TEMP/known"),
                rejected("check --steps 1", "--resume", "TEMP"),
                rejected("check --steps 1 --threads 1", "--engine", "spark"),
                rejected("shrink " + UNUSE + " --out TEMP", "--threads", "2"));
    }

    private DynamicTest rejected(String command, String option, String value) {
        String line = command + " " + option + " " + value;
        return DynamicTest.dynamicTest(line, () -> {
            CliRun result = CliRun.of(Stream.of(line.split(" +"))
                    .map(word -> word.replace("TEMP", temp.toString()))
                    .toArray());
            assertThat(result.code()).as(line).isEqualTo(ExitCode.BAD_INPUT);
            // Without a compiler, that is the first complaint about a C target.
            assertThat(result.err()).as(line).containsAnyOf(option, "nonexistent", "clang");
        });
    }

    @Test
    void replayRunsTheStepsAgainstTheGivenDesign() {
        CliRun broken = CliRun.of("replay", UNUSE, "--design", ForgetfulDesign.class.getName());
        assertThat(broken.code()).isEqualTo(ExitCode.FAIL);
        assertThat(broken.out()).contains("FAIL: ", "step 10");
        CliRun correct = CliRun.of("replay", UNUSE, "--design", "mte");
        assertThat(correct.code()).isEqualTo(ExitCode.PASS);
        assertThat(correct.out()).contains("PASS: ");
    }

    @Test
    @Tag("slow")
    void checkFindsByReplayWhatTheRandomSearchMisses() throws IOException {
        CliRun.committed(temp, UNUSE, "fork-keeps-write");
        CliRun result = CliRun.of(
                "check",
                "--design",
                ForgetfulDesign.class.getName(),
                "--steps",
                1,
                "--counterexamples",
                temp,
                "--out",
                temp);
        assertThat(result.code()).isEqualTo(ExitCode.FAIL);
        assertThat(result.words()).contains("fails 1 replayed counterexample").doesNotContain("random steps");
    }

    @Test
    void checkSaysWhyFilesWereSkipped() {
        assertThat(CliRun.of(
                                "check",
                                "--design",
                                OwnDesign.class.getName(),
                                "--steps",
                                1,
                                "--verbose",
                                "--counterexamples",
                                Counterexamples.directory())
                        .words())
                .containsPattern("replayed, 0 failed, \\d+ skipped \\(\\d+: the steps need a swap profile")
                .containsPattern("\\(\\d+: a program of system calls needs --kernel or --linux\\)");
    }

    /** Every machine is too slow for one millisecond. */
    @Test
    @Tag("slow")
    void aSlowMachineDoesNotMakeCheckIncomplete() {
        CliRun result = CliRun.of("check", "--for", "1ms", "--seed", 1, "--verbose");
        assertThat(result.code()).as(result.out()).isEqualTo(ExitCode.PASS);
        assertThat(result.words()).contains("steps past the budget");
    }
}
