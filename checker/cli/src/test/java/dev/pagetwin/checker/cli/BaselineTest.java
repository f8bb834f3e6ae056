package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Baselines, bisect codes and reports, which all targets share. */
@Tag("slow")
class BaselineTest {
    private static final String BUG = "unuse-forgets-restore";
    private static final String BROKEN = ForgetfulDesign.class.getName();

    @TempDir
    private Path temp;

    @Test
    void onlyNewFailuresFail() throws IOException {
        Path known = temp.resolve("known.txt");
        Path ktap = temp.resolve("out.ktap");
        Object[] replay = {"replay", BUG, "--design", BROKEN, "--baseline", known, "--ktap", ktap, "--html", temp};
        assertThat(CliRun.of("replay", BUG, "--design", BROKEN, "--record-baseline", known)
                        .code())
                .isZero();
        assertThat(Files.readAllLines(known)).hasSize(2).last().asString().startsWith(BUG + ": at step 10");
        assertThat(CliRun.of(replay).code()).isZero();
        assertThat(ktap).content().startsWith("KTAP version 1\n1..1\n").contains("\nok 1 ", "# SKIP known failure");
        assertThat(temp.resolve("index.html")).content().contains("FAIL (known)");
        Files.writeString(known, BUG + ": another failure\n");
        assertThat(CliRun.of(replay).code()).isEqualTo(ExitCode.FAIL);
        assertThat(ktap).content().contains("\nnot ok 1 ");
    }

    @Test
    void aWrongResultStaysKnownIfItsFileOrLineMoves() throws IOException {
        String steps = "mmap mte=yes\nfault\nstg tag=7\nldg = 3\n";
        Path known = temp.resolve("known.txt");
        Path file = Files.writeString(temp.resolve("a.steps"), steps);
        CliRun.of("replay", file, "--out", temp, "--record-baseline", known);
        Object[] replay = {"replay", temp.resolve("./a.steps"), "--out", temp, "--baseline", known};

        Files.writeString(file, "# A comment.\n" + steps);
        assertThat(CliRun.of(replay).code()).isZero();
        Files.writeString(file, steps.replace("tag=7", "tag=6"));
        assertThat(CliRun.of(replay).code()).isEqualTo(ExitCode.FAIL);
    }

    @Test
    void aBaselineThatDoesNotExistIsBadInput() {
        Path typo = temp.resolve("knwon.txt");
        CliRun result = CliRun.of("replay", BUG, "--design", BROKEN, "--baseline", typo);
        assertThat(result.code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(result.err()).hasLineCount(1).contains("--record-baseline " + typo);
        assertThat(typo).doesNotExist();
    }

    @Test
    void aBaselineMayBeSavedOnWindows() throws IOException {
        Path known = temp.resolve("known.txt");
        CliRun.of("replay", BUG, "--design", BROKEN, "--record-baseline", known);
        String text = Files.readAllLines(known).getLast() + "\r\n";
        Files.writeString(known, "\ufeff" + text);
        assertThat(CliRun.of("replay", BUG, "--design", BROKEN, "--baseline", known)
                        .code())
                .isZero();
        Files.writeString(known, text, StandardCharsets.UTF_16);
        assertThat(CliRun.of("replay", BUG, "--baseline", known).err())
                .hasLineCount(1)
                .contains("UTF-16");
    }

    @Test
    void aHugeBaselineIsRefusedByItsSize() throws IOException {
        Path huge = temp.resolve("huge.txt");
        try (RandomAccessFile sparse = new RandomAccessFile(huge.toFile(), "rw")) {
            sparse.setLength(1 << 30);
        }
        CliRun result = CliRun.of("replay", BUG, "--baseline", huge);
        assertThat(result.code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(result.err()).hasLineCount(1).contains("at most 4 MiB");
    }

    private CliRun check(String... more) {
        return CliRun.of(Stream.concat(
                        Stream.<Object>of(
                                "check",
                                "--design",
                                BROKEN,
                                "--preset",
                                "fork+swapoff",
                                "--steps",
                                20_000,
                                "--seed",
                                1,
                                "--counterexamples",
                                temp,
                                "--out",
                                temp.resolve("out")),
                        Stream.of(more))
                .toArray());
    }

    @Test
    void aKnownFailureDoesNotEndTheSearch() throws IOException {
        CliRun.committed(temp, "fork-keeps-write");
        Path known = temp.resolve("known.txt");
        check("--record-baseline=" + known);
        assertThat(check("--baseline=" + known).words()).contains("20,000 random steps", "PASS: ", " known)");
        assertThat(check("--threads=2", "--baseline=" + known).words())
                .contains("20,000 random steps", "PASS: ", " known)");
        Files.writeString(known, "another failure\n");
        assertThat(check("--baseline=" + known).code()).isEqualTo(ExitCode.FAIL);
    }

    @Test
    void aSearchCutShortByAKnownFailureDoesNotPass() {

        assertThat(CliRun.of(
                                "explore",
                                "--bug",
                                "fork-keeps-write",
                                "--out",
                                temp,
                                "--record-baseline",
                                temp.resolve("b"))
                        .code())
                .isEqualTo(ExitCode.INCONCLUSIVE);
    }

    @Test
    void bisectNeverRecordsABaseline() {
        CliRun result =
                CliRun.of("replay", BUG, "--design", BROKEN, "--bisect", "--record-baseline", temp.resolve("typo"));
        assertThat(result.code()).isEqualTo(2);
        assertThat(temp.resolve("typo")).doesNotExist();
    }

    @Test
    void bisectDoesNotBlameTheCommitForAnUnreadableFile() {
        assertThat(CliRun.of("replay", BUG, "typo", "--design", "mte", "--bisect")
                        .code())
                .isEqualTo(125);
    }

    @Test
    void bisectSkipsAnUntestableTarget() {
        assertThat(CliRun.of("replay", BUG, "--design", "mte", "--bisect").code())
                .isZero();
        assertThat(CliRun.of("replay", BUG, "--design", BROKEN, "--bisect").code())
                .isEqualTo(1);

        assertThat(CliRun.of("explore", "--preset", "tiny-swap", "--depth", 1, "--bisect")
                        .code())
                .isEqualTo(125);
    }

    @Test
    void aRunOfOnlySkipsDoesNotPass() {
        assertThat(new RunResult(List.of(TestResult.of("a", Verdict.SKIP, "no swap")), List.of()).lastLine())
                .isEqualTo("INCONCLUSIVE: no test ran, 1 SKIP");
    }

    @Test
    void aBaselineWithAMergeConflictIsRefused() throws IOException {
        for (String line : List.of("<<<<<<< HEAD", "=======", "||||||| base", ">>>>>>> topic")) {
            Path known = Files.writeString(temp.resolve("known.txt"), "wrong data\n" + line + "\n");

            CliRun result = CliRun.of("replay", BUG, "--baseline", known);

            assertThat(result.code()).isEqualTo(ExitCode.BAD_INPUT);
            assertThat(result.err()).hasLineCount(1).contains("known.txt:2: found ");
        }
    }
}
