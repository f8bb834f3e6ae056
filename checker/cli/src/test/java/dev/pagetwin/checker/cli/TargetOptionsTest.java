package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.model.cex.Counterexamples;
import java.io.IOException;
import java.nio.file.Files;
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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

/** An option that is given is either used or rejected with exit 2. */
class TargetOptionsTest {
    private static final String UNUSE = "unuse-forgets-restore";
    private static final List<String> TARGET_OPTIONS =
            List.of("--design", "--classpath", "--source", "--tree", "--patch", "--kernel", "--modules");

    /** Valid arguments for each mode of a command. A command that is not listed runs without arguments. */
    private static final Map<String, List<String>> MODES = Map.of(
            "check",
            List.of("--steps 1", "--steps 1 --design mte"),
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
            List.of("bugs"));

    @TempDir
    private Path temp;

    /** The target does not exist, so a command that uses it must fail just as one that rejects it. */
    @TestFactory
    @Tag("slow")
    List<DynamicTest> noCommandIgnoresATargetOption() {
        CommandLine root = CliRun.parser();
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
                rejected("check --steps 1", "--run", "a.litmus"),
                rejected("check --steps 1", "--append", "quiet"),
                rejected("check --steps 1", "--cache", "TEMP"),
                rejected("check --steps 1", "--lcov", "TEMP/lcov"),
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
            assertThat(result.err()).as(line).containsAnyOf(option, "nonexistent");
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
                .containsPattern("replayed, 0 failed, \\d+ skipped \\(\\d+: the steps need swap settings");
    }

    @Test
    void noCommandDeclaresAnOptionThatItCouldOnlyReject() {
        assertThat(CliRun.parser().getSubcommands().values())
                .flatMap(command -> command.getCommandSpec().options())
                .noneMatch(OptionSpec::hidden)
                .map(OptionSpec::longestName)
                .contains("--design")
                .doesNotContain(
                        "--linux",
                        "--tree",
                        "--kernel",
                        "--modules",
                        "--source",
                        "--patch",
                        "--c",
                        "--run",
                        "--resume",
                        "--state",
                        "--strategy",
                        "--fail-fast",
                        "--append",
                        "--set",
                        "--cache",
                        "--config",
                        "--llvm",
                        "--gdb");
    }

    @ParameterizedTest
    @ValueSource(strings = {"linux", "linux check --tree .", "--quiet linux list calls", "help linux"})
    void theSecondProgramIsSaidToBeMissing(String line) {
        CliRun run = CliRun.of((Object[]) line.split(" "));
        assertThat(run.code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(run.err()).contains("this build lacks the second program").hasLineCount(1);
    }

    @Test
    void theHelpPointsAtTheSecondProgram() {
        assertThat(CliRun.of("--help").out()).contains("see pagetwin linux --help");
    }

    @ParameterizedTest
    @ValueSource(strings = {"show", "replay", "shrink"})
    void aFileOfTheSecondProgramIsSentThere(String command, @TempDir Path directory) throws IOException {
        for (Path file : List.of(
                Files.writeString(directory.resolve("a.cex"), "cex syscalls 1\n"),
                Files.writeString(directory.resolve("a.litmus"), "mmap\n"))) {
            CliRun run = CliRun.of(command, file);
            assertThat(run.code()).as(run.toString()).isIn(ExitCode.BAD_INPUT, ExitCode.INCONCLUSIVE);
            assertThat(run.words() + run.err()).contains("pagetwin linux");
        }
    }
}
