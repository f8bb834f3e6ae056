package dev.pagetwin.checker.linux.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import dev.pagetwin.checker.cli.CliRun;
import dev.pagetwin.checker.cli.OwnDesign;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.linux.oracle.LinuxCounterexamples;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.reviews.Concern;
import dev.pagetwin.checker.reviews.Review;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The committed files for kernels, in the commands that need no kernel. */
class CommittedFilesTest {
    private static final Path SYSCALLS = LinuxCounterexamples.directory().resolve("syscalls");

    @Test
    void replayOnTheModelSkipsProgramsOfSystemCalls() {
        CliRun result = CliRun.of("replay", SYSCALLS, "unuse-forgets-restore");
        assertThat(result.out())
                .hasLineCount(5)
                .contains("skipped: a program of system calls needs pagetwin linux replay", "PASS: 1 seeded");
        assertThat(result.code()).isEqualTo(ExitCode.PASS);
        assertThat(CliRun.of("replay", SYSCALLS).code()).isEqualTo(ExitCode.INCONCLUSIVE);
    }

    @Test
    void checkOfADesignSaysWhyItSkipsThem() {
        CliRun result = CliRun.of(
                "check",
                "--design",
                OwnDesign.class.getName(),
                "--steps",
                1,
                "--verbose",
                "--counterexamples",
                SYSCALLS);

        assertThat(result.words()).containsPattern("\\(\\d+: a program of system calls needs pagetwin linux replay\\)");
    }

    @Test
    void showFitsItsWidth() {
        assertThat(CexFiles.listFilesBelow(SYSCALLS)).isNotEmpty().allSatisfy(file -> {
            CliRun result = LinuxCli.of("show", file);

            assertThat(result.code()).isEqualTo(ExitCode.PASS);
            // The replay command is not wrapped, as it has to survive copying.
            assertThat(result.out().lines())
                    .allMatch(line ->
                            line.length() <= Wrap.WIDTH || line.matches("  pagetwin linux replay --(kernel|tree) .*"));
            assertThat(result.out()).contains("Legend:").doesNotContain("\u001b", "On replay, ");
            assertThat(JsonParser.parseString(
                                    LinuxCli.of("show", file, "--json").out())
                            .isJsonObject())
                    .isTrue();
        });
    }

    @Test
    void everyQuestionOfAReviewHasOneLitmusTestWithClaims() {
        for (Review review : Review.ALL) {
            Path directory = LinuxCounterexamples.directory().resolve("litmus").resolve(review.name());

            assertThat(new TargetOptions()
                            .readTests(List.of(directory), /* exhaustive= */ false)
                            .litmus())
                    .allSatisfy(
                            test -> assertThat(test.claims()).as(test.name()).isNotEmpty())
                    .map(test -> test.question().replaceFirst("\\?.*", "?"))
                    .allMatch(question -> question.endsWith("?"))
                    .doesNotHaveDuplicates()
                    .containsAll(
                            review.concerns().stream().map(Concern::question).toList());
        }
    }
}
