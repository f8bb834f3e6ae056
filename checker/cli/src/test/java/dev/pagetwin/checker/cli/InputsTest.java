package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.CexLimits;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each test that a user hands over is run, or refused by name. */
class InputsTest {
    private static final String STEPS = "mmap mte=yes\nfault\nstg tag=7\n";
    private static final String FOOTER =
            "---\ndiverge  step 3\n  page p0 / tags   spec 7   impl 0\nwhy      None.\n---\n";
    private static final String MAIL = "From a@example.org Mon Sep 17 00:00:00 2001\nSubject: two\n\nSee below.\n\n";

    /** Lines that fail, are not possible, or are no step, wherever they stand in the samples. */
    private static final List<String> STRAY_LINES =
            List.of("ldg = 3", "  ldg = 3", "4 ldg mm=A va=v0 granule=0 = 3", "swapoff.finish", "ldg\u00a0= 3");

    @TempDir
    Path temp;

    private static String cex() throws IOException {
        return Files.readString(SeededBugs.named("unuse-forgets-restore").file());
    }

    /** A counterexample whose steps do not show the bug that it names. */
    private static String stale() throws IOException {
        return cex().replace("bug      unuse-forgets-restore", "bug      mprotect-drops-mte");
    }

    private Path write(String name, String text) throws IOException {
        return Files.writeString(temp.resolve(name), text);
    }

    private CliRun replay(Path file) {
        return CliRun.of("replay", file, "--verbose", "--out", temp.resolve("out"));
    }

    private static void expect(CliRun run, int code, String... texts) {
        assertThat((run.out() + run.err()).replaceAll("\\s+", " ")).contains(texts);
        assertThat(run.code()).as("%s", run).isEqualTo(code);
    }

    @Test
    void onlyAFooterIsLeftOutOfAStepFile() throws IOException {
        expect(replay(write("a.steps", STEPS + FOOTER)), ExitCode.PASS, "PASS");
        expect(replay(write("a.steps", STEPS + "---\nldg = 3\n")), ExitCode.FAIL, "FAIL");
        expect(replay(write("a.steps", STEPS + FOOTER + "Thanks\n")), ExitCode.BAD_INPUT, "a.steps:9:1");
    }

    @Test
    void everyCounterexampleOfAFileOrMailRuns() throws IOException {
        for (String text : List.of(cex() + stale(), MAIL + cex().replaceAll("(?m)^", "> ") + "\nAnd:\n" + stale())) {
            Path file = write("two.mbox", text);
            expect(replay(file), ExitCode.FAIL, "two.mbox#1: REPRODUCED", "two.mbox#2: FAIL");
            expect(CliRun.of("show", file), ExitCode.BAD_INPUT, "a second counterexample");
        }
        expect(replay(write("cut.cex", "cex 2\nid a\n" + cex())), ExitCode.BAD_INPUT, "cut.cex:3:1", "REPRODUCED");
    }

    @Test
    void anAttachedTestThatCannotRunIsNamed() throws IOException {
        String mail = """
                Subject: two
                Content-Type: multipart/mixed; boundary=b

                --b
                Content-Disposition: attachment; filename="a.cex"

                %s
                --b
                Content-Disposition: attachment; filename="b.steps"

                %s
                --b--
                """.formatted(cex(), STEPS);
        expect(replay(write("two.eml", mail)), ExitCode.BAD_INPUT, "the attachment b.steps");
    }

    @Test
    void stepsInTheBodyOfAMailAreNamed() throws IOException {
        String refusal = "these steps are outside a counterexample";
        for (String steps : List.of(STEPS, "mmap\nload\n", "> ldg = 3\n", "1   mmap mm=A va=v0 = ok\n")) {
            expect(replay(write("a.eml", MAIL + steps)), ExitCode.BAD_INPUT, "a.eml:", refusal);
            expect(replay(write("a.eml", MAIL + steps + cex())), ExitCode.BAD_INPUT, refusal, "REPRODUCED");
            expect(replay(write("a.eml", MAIL + cex() + "And:\n" + steps)), ExitCode.BAD_INPUT, refusal, "REPRODUCED");
        }
        write("a.eml", MAIL + STEPS);
        write("b.steps", STEPS);
        expect(replay(temp), ExitCode.BAD_INPUT, "a.eml:6:1: " + refusal, "b.steps: PASS");
    }

    @Test
    void aRemarkOnAStepIsNoTest() throws IOException {
        String letter = "> 3 stg mm=A va=v0 tag=1\nThis takes a\nfault\n\n1 more thing:\n";
        expect(replay(write("a.eml", MAIL + letter + cex() + letter)), ExitCode.PASS, "REPRODUCED");
    }

    @Test
    void aMistypedSuffixDropsNoTest() throws IOException {
        write("a.steps", STEPS);
        write("b.stesp", "# wrong\n" + STEPS + "ldg = 3\n");
        write("c.cxe", cex());
        write("d.litmsu", "setup order=2\nmmap\n");
        write("a.steps~", STEPS + "ldg = 3\n");
        write("README.md", "# Tests\n\nmmap comes first.\n");
        CliRun run = replay(temp);
        expect(run, ExitCode.BAD_INPUT, "b.stesp: FAIL", "c.cxe: REPRODUCED", "d.litmsu:1:1");
        expect(run, ExitCode.BAD_INPUT, "a.steps~ is a backup and is left out");
        assertThat(run.out() + run.err()).doesNotContain("README");
    }

    @Test
    void aMailOrLetterRunsWithAnySuffix() throws IOException {
        String encoded = Base64.getMimeEncoder().encodeToString(stale().getBytes(StandardCharsets.UTF_8));
        write("1700000000.M1.host", "Subject: a bug\nContent-Transfer-Encoding: base64\n\n" + encoded);
        write("mail.txt", MAIL + stale());
        write("letter", "Hello,\n\n" + stale());
        write("thanks.txt", MAIL);
        write("README.md", "For example:\n\n" + stale());
        write("old-report", "KTAP version 1\n" + stale().replaceAll("(?m)^", "# "));
        CliRun run = replay(temp);
        expect(run, ExitCode.FAIL, "M1.host: FAIL", "mail.txt: FAIL", "letter: FAIL");
        expect(run, ExitCode.FAIL, "README.md: SKIP", "old-report: SKIP", "3 of 5 tests failed, 2 skipped");
        assertThat(run.out() + run.err()).doesNotContain("thanks");

        Files.writeString(temp.resolve("windows.txt"), MAIL + stale(), StandardCharsets.UTF_16);
        expect(replay(temp), ExitCode.BAD_INPUT, "windows.txt:1:1", "UTF-16");
    }

    @Test
    void aQuotedCounterexampleIsNamedAndCounted() throws IOException {
        write("a.steps", STEPS);
        Path report = write("report.md", "# Bug\n```\n" + stale() + "```\n");
        String note = "report.md only quotes a counterexample and is left out";
        expect(CliRun.of("replay", temp), ExitCode.PASS, note, "PASS: 1 test passed, 1 skipped");
        expect(CliRun.of("replay", temp, report), ExitCode.FAIL, "1 of 2 tests failed");
        CliRun check = CliRun.of("check", "--design=mte", "--steps=1", "--verbose", "--counterexamples", temp);
        assertThat(check.words()).contains(note).endsWith(", 1 skipped");
    }

    @Test
    void gzipIsReadAndOtherArchivesAreNamed() throws IOException {
        byte[] packed = MailboxesTest.gzip((MAIL + stale()).getBytes(StandardCharsets.UTF_8));
        Path file = Files.write(temp.resolve("t.mbox.gz"), packed);
        expect(replay(temp), ExitCode.FAIL, "t.mbox.gz: FAIL");
        Files.write(temp.resolve("2027-January.txt.gz"), packed);
        write("tests.tar.xz", "packed");
        expect(replay(temp), ExitCode.FAIL, "January.txt.gz: FAIL", "tests.tar.xz is an archive");
        Files.write(file, Arrays.copyOf(packed, packed.length / 2));
        expect(replay(temp), ExitCode.BAD_INPUT, "t.mbox.gz: cannot be read, its gzip data is damaged");
        Files.write(file, MailboxesTest.gzip(packed));
        expect(replay(temp), ExitCode.BAD_INPUT, "t.mbox.gz:1:1");
        Files.write(file, MailboxesTest.gzip(new byte[2 * CexLimits.MAX_FILE_BYTES]));
        expect(replay(temp), ExitCode.BAD_INPUT, "more than 16777216 bytes");
    }

    @Test
    void bytesAfterGzipDataAreRefused() throws IOException {
        byte[] second = (MAIL + stale()).getBytes(StandardCharsets.UTF_8);
        byte[] packed = MailboxesTest.gzip(second);
        Path file = temp.resolve("t.mbox.gz");
        for (byte[] rest : List.of(second, Arrays.copyOf(packed, 1), Arrays.copyOf(packed, 6), packed)) {
            Files.write(file, MailboxesTest.gzip((MAIL + cex()).getBytes(StandardCharsets.UTF_8)));
            Files.write(file, rest, StandardOpenOption.APPEND);
            if (Arrays.equals(rest, packed)) {
                expect(replay(file), ExitCode.FAIL, "t.mbox.gz#2: FAIL");
            } else {
                expect(replay(file), ExitCode.BAD_INPUT, "its gzip data is damaged");
            }
        }
    }

    @Test
    void aFileThatMayHideATestIsNamed() throws IOException {
        write("a.steps", STEPS);
        write("titled.txt", "My test\n" + STEPS);
        write("a.cex.lz4", "packed");
        write("large.log", "x".repeat(CexLimits.MAX_FILE_BYTES) + "\n" + stale());
        Files.writeString(temp.resolve("no-bom.txt"), stale(), StandardCharsets.UTF_16LE);
        Files.write(temp.resolve("twice.gz"), MailboxesTest.gzip(MailboxesTest.gzip(new byte[1])));
        CliRun run = replay(temp);
        expect(run, ExitCode.PASS, "titled.txt has steps", "lz4 is an archive", "large.log is too large");
        expect(run, ExitCode.PASS, "no-bom.txt only quotes", "twice.gz is an archive", "1 test passed, 5 skipped");
    }

    @Test
    void aTestIsFoundWhateverItsFileHasBesides() throws IOException {
        byte[] noise = new byte[100_000];
        new Random(1).nextBytes(noise);
        String large = MAIL + Base64.getMimeEncoder().encodeToString(noise) + "\n" + stale();
        Files.write(temp.resolve("download"), MailboxesTest.gzip(large.getBytes(StandardCharsets.UTF_8)));
        write("maildir-mail", "Subject: a bug\n\n" + stale() + "\0\n");
        Files.writeString(temp.resolve("windows.txt"), STEPS, StandardCharsets.UTF_16);
        expect(replay(temp), ExitCode.BAD_INPUT, "download: FAIL", "maildir-mail: FAIL", "windows.txt:1:1");
    }

    @Test
    void aLogWithAPrefixIsRefusedForIt() throws IOException {
        Path log = write("ci.log", stale().replaceAll("(?m)^", "[ERROR] "));
        for (String command : List.of("replay", "show", "shrink")) {
            expect(CliRun.of(command, log), ExitCode.BAD_INPUT, "ci.log:1", "other text before it");
        }
    }

    @Test
    void theLastLineCountsARefusalBesideAFailure() throws IOException {
        write("a.cex", "nonsense\n");
        write("b.cex", stale());
        write("c.steps", STEPS);
        expect(replay(temp), ExitCode.BAD_INPUT, "FAIL: 1 of 3 tests failed, 1 refused");
    }

    @Test
    void aDirectoryAddsToTheCommittedFiles() throws IOException {
        write("a.steps", STEPS);
        CliRun run = CliRun.of("check", "--steps=100", "--verbose", "--counterexamples", temp);
        assertThat(run.words()).containsPattern("caught [1-9]").doesNotContain("bugs without a counterexample");
    }

    @Test
    void aCommentMayHaveAnyCharacter() throws IOException {
        String comment = "# \ud83d\udc68\u200d\ud83d\udcbb \u2003\u202e\u001b\n";
        Path file = write("a.cex", cex().replace("# Reclaim", comment + "# Reclaim"));
        expect(replay(file), ExitCode.PASS, "REPRODUCED");
        assertThat(CliRun.of("show", file).out()).doesNotContain("\u202e", "\u001b");
        write("a.cex", cex().replace("# Reclaim", "# a\u2028ldg = 6\n# Reclaim"));
        expect(replay(file), ExitCode.BAD_INPUT, "U+2028");
    }

    @Test
    void severalErrorsAreToldApart() throws IOException {
        write("a.cex", "nonsense\n");
        write("b.cex", "nonsense\n");
        CliRun.of("replay", temp, "--ktap", temp.resolve("ktap"));
        assertThat(temp.resolve("ktap")).content().contains("begins; " + temp.resolve("b.cex"));
        write("c.steps", STEPS);
        expect(replay(temp), ExitCode.BAD_INPUT, "INCONCLUSIVE: 1 PASS, 2 INCONCLUSIVE; the first: ");
    }

    @Test
    void aCommentEndsWhereAnEditorEndsTheLine() throws IOException {
        expect(replay(write("a.steps", STEPS + "# note\u2028ldg = 6\n")), ExitCode.BAD_INPUT, "U+2028");
    }

    @Test
    void showSaysFirstThatACounterexampleNoLongerFails() throws IOException {
        assertThat(CliRun.of("show", write("a.cex", stale())).out()).startsWith("These steps no longer fail");
    }

    @Test
    void showTakesAReplyThatQuotesTheSameCounterexample() throws IOException {
        Path thread = write("thread.mbox", MAIL + cex() + "\n" + MAIL + cex().replaceAll("(?m)^", "> "));
        expect(CliRun.of("show", thread), ExitCode.PASS, "unuse");
    }

    @Test
    void everyTestOfADirectoryRunsOrIsNamed() throws IOException {
        write("0.cex", "nonsense\n");
        write("A.CEX", stale());
        write("b.Steps", STEPS);
        write("c.eml", MAIL + cex());
        write("d.litmus", "mmap\n");
        write("patch.mbox", MAIL);
        write("e.step", STEPS);
        write("f.steps.txt", STEPS);
        CliRun run = replay(temp);
        expect(run, ExitCode.BAD_INPUT, "e.step: PASS", "f.steps.txt: PASS");
        expect(run, ExitCode.BAD_INPUT, "0.cex:1:1", "A.CEX: FAIL", "b.Steps: PASS", "c.eml: REPRO", "d.litmus: SKIP");
        assertThat(run.out() + run.err()).doesNotContain("patch.mbox");
    }

    @Test
    void checkNamesAStaleFileAndGoesOnAfterARefusedOne() throws IOException {
        write("0.cex", "nonsense\n");
        write("stale.cex", stale());
        CliRun run = CliRun.of("check", "--steps", 100, "--counterexamples", temp, "--out", temp.resolve("out"));
        expect(run, ExitCode.BAD_INPUT, "0.cex:1:1", "stale.cex", "all steps agree", "record it again");
    }

    @Test
    void aFileOfWindowsGivesTheCleanResult() throws IOException {
        expect(replay(write("a.steps", "\ufeff" + STEPS.replace("\n", "\r\n"))), ExitCode.PASS, "1 test passed");
        expect(replay(write("a.cex", "\ufeff" + cex().replace("\n", "\r\n"))), ExitCode.PASS, "REPRODUCED");
        expect(replay(write("b.cex", cex().replace(' ', '\u00a0'))), ExitCode.PASS, "REPRODUCED");
    }

    @Test
    void anotherEncodingOrSpaceIsNamed() throws IOException {
        for (String name : List.of("a.steps", "a.txt")) {
            expect(replay(write(name, STEPS.replace(' ', '\u00a0'))), ExitCode.BAD_INPUT, "1:5", "NO-BREAK SPACE");
            expect(replay(Files.writeString(temp.resolve(name), STEPS, StandardCharsets.UTF_16)), 2, "UTF-16");
        }
        expect(replay(Files.writeString(temp.resolve("a.cex"), cex(), StandardCharsets.UTF_16LE)), 2, "UTF-16");
    }

    @Test
    void aLongCounterexampleRuns() throws IOException {
        StringBuilder steps = new StringBuilder();
        for (int step = 11; step < 1300; step++) {
            steps.append(step - 1).append(" mlock mm=B va=v0 len=1 = rejected no-such-mm\n");
        }
        String text = cex().replace("10  unuse", steps + "1299 unuse").replace("step 10", "step 1299");
        expect(replay(write("long.cex", text)), ExitCode.PASS, "REPRODUCED");
    }

    @Test
    void aLimitIsNamed() throws IOException {
        int bytes = CexLimits.MAX_FILE_BYTES;
        expect(replay(write("a.cex", "x".repeat(bytes + 1))), ExitCode.BAD_INPUT, "more than 16777216 bytes");
        expect(replay(write("a.cex", "\n".repeat(bytes))), ExitCode.BAD_INPUT, "more than 400000 lines");
        expect(replay(write("a.cex", "cex 2\n".repeat(1001))), ExitCode.BAD_INPUT, "more than 1000 counterexamples");
        expect(replay(write("a.steps", "load\n".repeat(60_000))), ExitCode.BAD_INPUT, "more than 50000 steps");
        expect(replay(write("a.steps", "mmap\n" + " va=0\n".repeat(900))), ExitCode.BAD_INPUT, "4000 characters");
    }

    @Property(tries = 300, seed = "1")
    void noAddedLineIsIgnored(
            @ForAll boolean isStepFile,
            @ForAll @IntRange(max = 1000) int place,
            @ForAll @IntRange(max = 4) int stray,
            @ForAll boolean hasCrlf)
            throws IOException {
        List<String> lines =
                new ArrayList<>((isStepFile ? STEPS + FOOTER : cex()).lines().toList());
        lines.add(place % (lines.size() + 1), STRAY_LINES.get(stray));
        CliRun run = replayAlone(isStepFile, String.join(hasCrlf ? "\r\n" : "\n", lines));
        assertThat(run.code()).as("%s%n%s", lines, run).isIn(ExitCode.FAIL, ExitCode.BAD_INPUT);
    }

    @Property(tries = 30, seed = "1")
    void noSecondCopyIsIgnored(@ForAll boolean isStepFile, @ForAll @IntRange(max = 4) int gap) throws IOException {
        String between = List.of("", "\n", "# again\n", "---\n", "\ufeff").get(gap);
        String text = isStepFile ? STEPS + FOOTER + between + STEPS + "ldg = 3\n" : cex() + between + stale();
        assertThat(replayAlone(isStepFile, text).code()).as(text).isIn(ExitCode.FAIL, ExitCode.BAD_INPUT);
    }

    /** jqwik has no {@code @TempDir}. */
    private static CliRun replayAlone(boolean isStepFile, String text) throws IOException {
        Path directory = Files.createTempDirectory("pagetwin-inputs");
        try {
            Path file = Files.writeString(directory.resolve(isStepFile ? "a.steps" : "a.cex"), text);
            return CliRun.of("replay", file, "--out", directory);
        } finally {
            Directories.delete(directory);
        }
    }
}
