package dev.pagetwin.checker.linux.series.patch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.model.fixture.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which patches of a thread, a file or a directory are applied, and in which order. */
@Needs("patch")
class SelectionTest extends SeriesFixture {
    /**
     * Builds a mail from {@code ID PARENT DAY SUBJECT}, where - is no parent. It adds a file that is named after the
     * id.
     */
    private static String mail(String description) {
        String[] fields = description.strip().split(" ", 4);
        return """
                From test Mon Sep 17 00:00:00 2001
                From: test <test@example.org>
                Message-Id: <%s@example.org>
                %sDate: %s Jan 2025 12:00:00 +0100 (CET)
                Subject: %s

                ---
                %s
                """.formatted(
                        fields[0],
                        fields[1].equals("-") ? "" : "In-Reply-To:\n <" + fields[1] + "@example.org>\n",
                        fields[2],
                        fields[3],
                        adding(fields[0]));
    }

    private static String mbox(String mails) {
        return Stream.of(mails.split(";")).map(SelectionTest::mail).collect(Collectors.joining());
    }

    /** The files in the order in which they were added. */
    private static String added(Series series) {
        return series.patches().stream()
                .flatMap(patch -> patch.after().files().keySet().stream())
                .distinct()
                .collect(Collectors.joining(" "));
    }

    private String directory(String... namesAndTexts) throws IOException {
        Path directory = Files.createTempDirectory(scratch, "patches");
        for (int i = 0; i < namesAndTexts.length; i += 2) {
            Path file = directory.resolve(namesAndTexts[i]);
            Files.createDirectories(file.getParent());
            Files.writeString(file, namesAndTexts[i + 1]);
        }
        return directory.toString();
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            unrelated mails     | c - 3 [PATCH] x; a - 1 [PATCH 2/9] y; b - 2 [PATCH v2] x | c a b |
            by number           | b z 1 [PATCH 2/2] y; a z 2 [PATCH 1/2] x                 | a b   |
            RFC, then PATCH     | b a 2 [PATCH] y; a - 1 [RFC PATCH v3] x                  | b     | left out: [RFC PATCH v3] x
            by date, not by tag | b a 2 [PATCH] x; a - 1 [PATCH v3] x                      | b     | left out: [PATCH v3] x
            a new title         | a - 1 [PATCH] x; b a 2 [PATCH v2] y                      | b     | left out: [PATCH] x
            a follow-up         | a - 1 [PATCH v2] x; b a 2 [PATCH] y                      | a b   |
            a reviewer's diff   | a - 1 [PATCH] x; b a 2 Re: [PATCH] x                     | a     | left out: Re: [PATCH] x
            a reply alone       | b a 2 Re: [PATCH] x                                      | b     |
            a duplicate         | a - 1 [PATCH] x; a - 1 [PATCH] x                         | a     | left out: [PATCH] x
            an interdiff        | z - 1 [PATCH 0/1] c; a z 1 [PATCH 1/1] x                 | a     | left out: [PATCH 0/1] c
            one of a series     | a z 1 [PATCH 2/3] x; b a 2 Re: [PATCH 2/3] x             | a     | left out: Re: [PATCH 2/3] x
            one patch more      | a - 1 [PATCH 1/2] x; b a 1 [PATCH 2/2] y; c a 2 [PATCH 3/2] z    | a b c |
            v2 of one patch     | a - 1 [PATCH 1/2] x; b a 1 [PATCH 2/2] y; c a 2 [PATCH v2 1/2] z | c b | left out: [PATCH 1/2] x
            the same, no number | a - 1 [PATCH 1/2] x; b a 1 [PATCH 2/2] y; c b 2 [PATCH v2] z     | a c | left out: [PATCH 2/2] y
            squashed            | a z 1 [PATCH 1/2] x; b z 1 [PATCH 2/2] y; c z 2 [PATCH v2] z     | c   | left out: [PATCH 1/2] x; [PATCH 2/2] y
            RESEND              | a - 1 [PATCH 1/2] x; b a 1 [PATCH 2/2] y; c a 2 [PATCH RESEND 1/2] x; d c 2 [PATCH RESEND 2/2] y | c d | left out: [PATCH 1/2] x; [PATCH 2/2] y
            two threads         | a - 1 [PATCH] x; e - 1 [PATCH] y; b a 2 [PATCH v2] x             | e b | left out: [PATCH] x
            """)
    void choosesVersionsOnlyWithinAThread(String name, String mails, String applied, String notes) {
        Series series = read("-", mbox(mails));
        assertThat(added(series)).isEqualTo(applied);
        assertThat(series.notes()).isEqualTo(notes == null ? List.of() : List.of(notes));
    }

    @Test
    void aNewVersionBelowAReviewReplacesThePatchAboveIt() {
        String answer = mail("c r 3 [PATCH v2] z")
                .replace("In-Reply-To", "References: <a@example.org> <b@example.org>\nIn-Reply-To");
        assertThat(added(read("-", mbox("a - 1 [PATCH 1/2] x; b a 1 [PATCH 2/2] y; r b 2 Re: y") + answer)))
                .isEqualTo("a c");
    }

    @Test
    void readsAMaildir() throws IOException {
        String maildir = directory("new/1", mail("a - 1 [PATCH 1/2] x"), "cur/2:2,S", mail("b a 1 [PATCH 2/2] y"));
        assertThat(added(read(maildir, ""))).isEqualTo("a b");
    }

    @Test
    void readsIndentedDiffsBetweenOthersAndInAMail() {
        assertThat(added(read("-", adding("a") + adding("b").indent(2) + adding("c"))))
                .isEqualTo("a b c");
        assertThat(added(read("-", "Subject: [PATCH] x\n\n" + adding("a").indent(4))))
                .isEqualTo("a");
    }

    @Test
    void aNewCoverLetterOutdatesEveryPatch() {
        String mails = mbox("a - 1 [PATCH 1/2] x; b a 1 [PATCH 2/2] y; z a 2 [PATCH v2 0/2] c; c z 2 [PATCH v2 1/2] x");
        assertThatThrownBy(() -> read("-", mails)).hasMessageContaining("the thread lacks patch 2/2");
    }

    @Test
    void refusesASeriesWithAGap() {
        assertThatThrownBy(() -> read("-", mbox("a z 1 [PATCH 1/3] x; b z 1 [PATCH 3/3] y")))
                .hasMessageStartingWith("stdin: the thread lacks patch 2/3");
    }

    @Test
    void appliesADirectoryWholeInTheOrderOfItsNumbers() throws IOException {
        Series series = read(
                directory(
                        "1-x.patch", mail("a - 1 [PATCH 1/2] x"),
                        "2-y.patch", mail("b - 1 [PATCH 2/2] y"),
                        "10-z.patch", mail("c - 1 [PATCH v2] z"),
                        "2-y.patch.orig", adding("d"),
                        "old/3.patch", adding("e"),
                        "README", "Apply these.\n"),
                "");
        assertThat(added(series)).isEqualTo("a b c");
        assertThat(series.notes()).containsExactly("left out: 2-y.patch.orig; old/; README");
    }

    @Test
    void followsAQuiltSeries() throws IOException {
        String directory = directory(
                "series", "# first\nmm/z.patch -p1\n\na.patch # last\n#off.patch\n",
                "mm/z.patch", mail("b a 1 [PATCH 2/2] y"),
                "a.patch", mail("a - 1 [PATCH 1/2] x"),
                "off.patch", adding("c"));
        for (String spec : List.of(directory, directory + "/series")) {
            Series series = read(spec, "");
            assertThat(added(series)).isEqualTo("b a");
            assertThat(series.notes()).containsExactly("left out: off.patch");
        }
        Files.writeString(scratch.resolve("outside.patch"), adding("a"));
        for (String line : List.of("a.patch -R", "absent.patch", "../outside.patch")) {
            assertThat(refusal(directory("series", line, "a.patch", adding("a")), ""))
                    .singleElement()
                    .asString()
                    .contains("series:1: found " + line + ", expected");
        }
    }

    @Test
    void readsGzip() throws IOException {
        Files.writeString(tree.resolve("t.mbox"), mbox("a - 1 [PATCH] x; b a 2 [PATCH v2] x"));
        sh("gzip t.mbox; head -c 40 t.mbox.gz >cut.gz");
        assertThat(added(read(tree.resolve("t.mbox.gz").toString(), ""))).isEqualTo("b");
        assertThat(refusal(tree.resolve("cut.gz").toString(), "")).containsExactly("cut.gz: the gzip file is damaged");
    }

    @Test
    @Needs("git")
    void namesABaseCommitThatTheTreeDoesNotMatch() {
        String patch = mail("a - 1 [PATCH] x") + "base-commit: ";
        String unknown = "0123456789abcdef0123456789abcdef01234567";
        assertThat(read("-", patch + unknown).notes())
                .containsExactly("base-commit 0123456789ab was not compared: the tree is not a git checkout");
        List<String> commits = sh("""
                        git init -q; git config user.name test; git config user.email test@example.org
                        for n in 0 1; do echo $n >f; git add .; git commit -qm $n; git rev-parse HEAD; done
                        """).lines().toList();
        assertThat(read("-", patch + commits.get(1)).notes()).isEmpty();
        assertThat(read("-", patch + commits.get(0)).notes())
                .containsExactly("base-commit " + commits.get(0).substring(0, 12) + " differs from the tree's HEAD");
        sh("echo other >a");
        String cover = mail("z - 1 [PATCH 0/1] c") + "base-commit: " + unknown + "\n\n";
        assertThat(refusal("-", cover + mail("a z 1 [PATCH 1/1] x")))
                .contains("stdin: base-commit 0123456789ab is not in the tree's repository");
    }
}
