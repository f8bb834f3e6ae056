package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.model.bug.SeededBugs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** No command destroys a file of the user's, or leaves the report of an earlier run. */
class UsersFilesTest {
    private static final String BUG = "fork-keeps-write";
    private static final String CEX = BUG + ".cex";

    @TempDir
    private Path temp;

    private CliRun explore(Object... more) {
        return CliRun.of(Stream.concat(Stream.of("explore", "--bug", BUG, "--out", temp), Stream.of(more))
                .toArray());
    }

    @Test
    void shrinkLeavesAMailAlone() throws IOException {
        String text = "Subject: a bug\n\nHello,\n\n"
                + Files.readString(SeededBugs.named(BUG).file());
        Path mail = Files.writeString(temp.resolve("mail.mbox"), text);
        assertThat(CliRun.of("shrink", mail).out()).contains("mail-shrunk.cex");
        assertThat(CliRun.of("shrink", mail, "--out", temp.resolve(".")).code()).isZero();
        assertThat(mail).hasContent(text);
        assertThat(temp.toFile().list()).containsExactlyInAnyOrder("mail.mbox", "mail-shrunk.cex");
    }

    @Test
    void anEditedCounterexampleOrPageStaysAndTheNewOneGetsAFreeName() throws IOException {
        Path html = temp.resolve("html");
        explore("--html", html);
        assertThat(explore("--html", html).code()).isEqualTo(ExitCode.FAIL);
        assertThat(temp.toFile().list()).containsExactlyInAnyOrder(CEX, "html");

        Path page = html.resolve(BUG + ".html");
        for (Path file : List.of(temp.resolve(CEX), page)) {
            Files.writeString(file, "# mine\n", StandardOpenOption.APPEND);
        }
        CliRun again = explore("--html", html);
        assertThat(again.code()).isEqualTo(ExitCode.FAIL);
        assertThat(again.out())
                .contains("written to " + temp.resolve(BUG + "-2.cex"))
                .doesNotContain(CEX);
        assertThat(temp.resolve(CEX)).content().endsWith("# mine\n");
        assertThat(page).content().endsWith("# mine\n");
        assertThat(html.resolve("index.html")).content().contains("href=\"" + BUG + "-2.html\"");
        assertThat(html.resolve(BUG + "-2.html")).exists();
    }

    @Test
    void theUsersIndexIsRefused() throws IOException {
        Path index = Files.writeString(temp.resolve("index.html"), "<!DOCTYPE html>mine");
        CliRun result = CliRun.of("replay", BUG, "--html", temp);
        assertThat(result.code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(result.err()).hasLineCount(1).contains("index.html: exists");
        assertThat(index).hasContent("<!DOCTYPE html>mine");
    }

    @Test
    void aCopyOfAReportIsStillOurs() throws IOException {
        CliRun.of("replay", BUG, "--html", temp.resolve("first"));
        Files.copy(temp.resolve("first/index.html"), temp.resolve("index.html"));
        assertThat(CliRun.of("replay", BUG, "--html", temp).code()).isZero();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "replay @/a.cex --ktap @/a.cex",
                "replay @/a.cex --junit-xml @/link",
                "replay @/link --sarif @/a.cex",
                "replay @ --record-baseline @/a.cex",
                "show @/a.cex --html @/link",
                "show @/a.cex --itf @/a.cex",
                "check --counterexamples @ --ktap @/a.cex",
                "check --baseline @/a.cex --ktap @/a.cex",
                "explore --design @/A.java(1) --table @/A.java",
                "explore --design @/B.java --table @/A.java"
            })
    void anInputIsRefusedAsAnOutput(String line) throws IOException {
        Path cex = Files.copy(SeededBugs.named(BUG).file(), temp.resolve("a.cex"));
        Files.createSymbolicLink(temp.resolve("link"), cex);
        Path source = Files.writeString(temp.resolve("A.java"), "class A {}");
        CliRun result = run(line);
        assertThat(result.code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(result.err()).hasLineCount(1).contains("is an input of this command");
        assertThat(cex).hasSameBinaryContentAs(SeededBugs.named(BUG).file());
        assertThat(source).hasContent("class A {}");
    }

    @Test
    void anErrorReplacesAnOldTrace() {
        Path trace = temp.resolve("a.itf");
        CliRun.of("show", BUG, "--itf", trace);
        assertThat(trace).content().contains(BUG);
        assertThat(CliRun.of("show", "nonsense.cex", "--itf", trace).code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(trace).content().contains("nonsense.cex").doesNotContain(BUG);
    }

    @Test
    void aForgottenFileNameDoesNotCostTheInput() throws IOException {
        Path cex = Files.copy(SeededBugs.named(BUG).file(), temp.resolve("a.cex"));
        assertThat(CliRun.of("replay", "--ktap", cex).code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(CliRun.of("replay", "--ktap", cex, BUG).code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(cex).hasSameBinaryContentAs(SeededBugs.named(BUG).file());
    }

    @ParameterizedTest
    @ValueSource(strings = {"--junit-xml", "--ktap", "--sarif", "--record-baseline"})
    void aTestWithAnySuffixIsRefusedAsAnOutput(String option) throws IOException {
        String cex = Files.readString(SeededBugs.named(BUG).file());
        for (String text : List.of("Subject: a bug\n\n" + cex, "Hello,\n" + cex, "mmap\nfault\n")) {
            Path file = Files.writeString(temp.resolve("a.txt"), text);
            CliRun result = CliRun.of("replay", option, file, BUG);
            assertThat(result.code()).isEqualTo(ExitCode.BAD_INPUT);
            assertThat(result.err()).hasLineCount(1).contains("a.txt: holds a test");
            assertThat(file).hasContent(text);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"--junit-xml", "--ktap", "--sarif", "--record-baseline"})
    void theReportOfAFailureIsReplaced(String option) {
        Path report = temp.resolve("report");
        int code = explore(option, report).code();
        assertThat(explore(option, report).code()).isEqualTo(code).isNotEqualTo(ExitCode.BAD_INPUT);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "check --design nonsense",
                "check --steps nonsense",
                "check --nonsense",
                "nonsense",
                "check --baseline @/nonsense",
                "check --bisect --design nonsense",
                "replay @/nonsense.cex"
            })
    void anErrorReplacesTheGreenReports(String line) {
        String reports = " --junit-xml @/r.xml --ktap=@/r.ktap --sarif @/r.sarif --html @/html";
        assertThat(run("replay " + BUG + " --design mte" + reports).code()).isZero();
        assertThat(run(line + reports).code()).isNotZero();
        assertThat(temp.resolve("r.xml")).content().contains("errors=\"1\"", "nonsense");
        assertThat(temp.resolve("r.ktap")).content().contains("not ok 1", "nonsense");
        assertThat(temp.resolve("r.sarif")).content().contains("\"executionSuccessful\": false");
        assertThat(temp.resolve("html/index.html"))
                .content()
                .contains("nonsense")
                .doesNotContain(BUG);
    }

    /** The name leaves no room for that of the temporary file, so the write fails as on a full disk. */
    @ParameterizedTest
    @ValueSource(strings = {"--junit-xml", "--ktap", "--sarif"})
    void aGreenReportThatCannotBeReplacedIsDeleted(String option) throws IOException {
        assertThat(CliRun.of("replay", BUG, option, temp.resolve("green")).code())
                .isZero();
        Path report = Files.move(temp.resolve("green"), temp.resolve("r".repeat(250)));
        assertThat(CliRun.of("replay", BUG, option, report).code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(report).doesNotExist();
    }

    @Test
    void aReportIsWrittenThroughALink() throws IOException {
        Path target = Files.writeString(temp.resolve("old.ktap"), "KTAP version 1\n");
        CliRun.of("replay", BUG, "--ktap", Files.createSymbolicLink(temp.resolve("link"), target));
        assertThat(target).content().contains(BUG);
    }

    @Test
    void aTableSparesOtherFilesAmongItsSavedRows() throws IOException {
        Path notes = Files.createDirectory(temp.resolve("t.unfinished")).resolve("notes");
        Files.writeString(notes, "mine");
        assertThat(run("explore --preset tiny-swap --depth 1 --out @ --table @/t")
                        .err())
                .isEmpty();
        assertThat(notes).exists();
    }

    private CliRun run(String line) {
        return CliRun.of(Stream.of(line.split(" "))
                .map(word -> word.replace("@", temp.toString()))
                .toArray());
    }
}
