package dev.pagetwin.checker.linux.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.cli.CliRun;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.linux.oracle.LinuxCounterexamples;
import dev.pagetwin.checker.model.fixture.Needs;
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
import picocli.CommandLine.ParseResult;

/** An option of {@code pagetwin linux} that is given is either used or rejected with exit 2. */
class LinuxOptionsTest {
    private static final String UNUSE = "unuse-forgets-restore";
    private static final List<String> TARGET_OPTIONS =
            List.of("--design", "--classpath", "--source", "--include", "--tree", "--patch", "--kernel", "--modules");

    /** Valid arguments for each mode of a command. A command that is not listed runs without arguments. */
    private static final Map<String, List<String>> MODES = Map.of(
            "check", List.of("--steps 1"),
            "run",
                    List.of(LinuxCounterexamples.directory()
                            .resolve("litmus/adi/zap.litmus")
                            .toString()),
            "replay", List.of(UNUSE),
            "show", List.of(UNUSE, UNUSE + " --json", UNUSE + " --quiet", UNUSE + " --c TEMP/a.c"),
            "shrink", List.of(UNUSE + " --out TEMP"),
            "explore", List.of("--depth 1"),
            "list", List.of("calls", "kernels"),
            "conform", List.of("--kernel 6.12"),
            "setup", List.of("--kconfig"));

    @TempDir
    private Path temp;

    /** The target does not exist, so a command that uses it must fail just as one that rejects it. */
    @TestFactory
    @Needs({"apt-get", "cc"})
    @Tag("slow")
    List<DynamicTest> noCommandIgnoresATargetOption() throws IOException {
        Files.createFile(temp.resolve("a.c"));
        CommandLine root = LinuxCli.parser();
        List<DynamicTest> tests = new ArrayList<>();
        for (String command : root.getSubcommands().keySet()) {
            for (String mode : MODES.getOrDefault(command, List.of(""))) {
                for (String option : TARGET_OPTIONS) {
                    // Without a target, these commands would only say that the current directory is no kernel tree.
                    boolean needsTarget = command.matches("check|replay|shrink|explore")
                            && option.matches("--patch|--include|--modules");
                    String target = needsTarget ? " --tree TEMP --source a.c" : "";
                    tests.add(rejected(command + " " + mode + target, option, "nonexistent"));
                }
            }
        }
        assertThat(root.getSubcommands().keySet()).containsAll(MODES.keySet());
        return tests;
    }

    @TestFactory
    List<DynamicTest> anOptionOfAnotherModeIsRejected() {
        String source = "check --source a.c";
        return List.of(
                rejected("check --kernel 6.12", "--preset", "tiny"),
                rejected("check --kernel 6.12", "--design", "mte"),
                rejected("check --kernel 6.12", "--patch", "a.patch"),
                rejected("check --kernel 6.12 --engine spark", "--shards", "2"),
                rejected("check --kernel 6.12", "--master", "local"),
                rejected(source, "--run", "a.litmus"),
                rejected(source, "--append", "quiet"),
                rejected(source, "--cache", "TEMP"),
                rejected(source, "--lcov", "TEMP/lcov"),
                rejected(source, "--resume", "TEMP"),
                rejected("explore --source a.c", "--resume", "TEMP"),
                rejected("check --kernel 6.12", "--config", "TEMP/config"),
                rejected("check --tree TEMP", "--preset", "tiny"),
                rejected("check --tree TEMP", "--modules", "TEMP"),
                rejected("replay " + UNUSE + " --kernel 6.12", "--before", "1"),
                rejected("replay " + UNUSE + " --kernel 6.12 --gdb", "--debug-info", "mm"),
                rejected("shrink a.cex --kernel 6.12", "--baseline", "TEMP/known"),
                rejected("setup --kernel 6.12 --kernel 7.3", "--tree", "TEMP/linux"));
    }

    private DynamicTest rejected(String command, String option, String value) {
        String line = command + " " + option + " " + value;
        return DynamicTest.dynamicTest(line, () -> {
            CliRun result = LinuxCli.of(Stream.of(line.split(" +"))
                    .map(word -> word.replace("TEMP", temp.toString()))
                    .toArray());
            assertThat(result.code()).as(line).isEqualTo(ExitCode.BAD_INPUT);
            // Without a compiler, that is the first complaint about a C target.
            assertThat(result.err()).as(line).containsAnyOf(option, "nonexistent", "clang");
        });
    }

    /** Only run and show take a Java design, for a litmus test. */
    @ParameterizedTest
    @ValueSource(strings = {"check", "explore", "replay", "shrink", "list", "setup", "conform"})
    void noCommandDeclaresAnOptionThatOnlyTheFirstProgramCanUse(String command) {
        assertThat(LinuxCli.parser()
                        .getSubcommands()
                        .get(command)
                        .getCommandSpec()
                        .optionsMap())
                .containsKey("--kernel")
                .doesNotContainKeys("--design", "--classpath", "--bug", "--spec-only", "--shards", "--linux");
    }

    @Test
    void noOptionIsHidden() {
        assertThat(LinuxCli.parser().getSubcommands().values())
                .flatMap(command -> command.getCommandSpec().options())
                .isNotEmpty()
                .noneMatch(OptionSpec::hidden);
    }

    @Test
    void llvmMayBeGivenAsForMake() {
        ParseResult parsed = CliRun.parser().parseArgs("linux", "check", "LLVM=-19");

        assertThat(parsed.subcommand().subcommand().matchedOptionValue("--llvm", ""))
                .isEqualTo("-19");
        assertThat(LinuxCli.of("check", "--kernel=6.12", "LLVM=1").err())
                .isEqualTo("pagetwin: --llvm: has no effect unless --tree builds a kernel\n");
    }
}
