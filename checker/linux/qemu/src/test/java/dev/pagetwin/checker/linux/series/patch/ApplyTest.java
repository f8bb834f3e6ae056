package dev.pagetwin.checker.linux.series.patch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.fixture.Needs;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Diffs as they are shipped, and diffs that try to do more than change the tree's files. */
@Needs("patch")
class ApplyTest extends SeriesFixture {
    private static final String HEADER = "--- a/mm/a.c\n+++ b/mm/a.c\n";
    private static final String FIVE = HEADER + hunk(5, "five");

    private static String hunk(int line, String text) {
        return "@@ -%d,3 +%d,3 @@\n %d\n-%d\n+%s\n %d\n".formatted(line - 1, line - 1, line - 1, line, text, line + 1);
    }

    private static String link(String name, String target) {
        return "diff --git a/%s b/%s\nnew file mode 120000\n--- /dev/null\n+++ b/%s\n@@ -0,0 +1 @@\n+%s\n"
                        .formatted(name, name, name, target)
                + "\\ No newline at end of file\n";
    }

    @BeforeEach
    void fill() {
        sh("mkdir mm; seq 20 >mm/a.c; echo old >mm/b.c");
    }

    static Stream<String> waysToChangeLineFive() {
        return Stream.of(
                "Why: prose.\n--- and a dash\n+++ and a plus\n\n" + FIVE + "-- \n2.39.5\n",
                FIVE.replace("\n", "\r\n"),
                ("Subject: [PATCH] x\n\n" + FIVE).replace("\n", "\r\n"),
                FIVE.indent(4),
                "Made with:\n@@\nexpression x;\n@@\n-\told(x)\n+\tnew(x)\n\n" + FIVE,
                "Subject: x\n\n---\nv2:\n- shorter\n\n mm/a.c | 2 +-\n\n" + FIVE + "-- \n+49 123\n-\tme\n",
                FIVE + "\nOpen points:\n- one, which\n  is long\n- two\n\n-Name\n",
                FIVE.replaceAll("(?m)^", "> ") + "\n" + FIVE + "\n" + FIVE.replaceAll("(?m)^", "> "),
                FIVE + "_\n\nOther patches in the queue:\n\nmm-other.patch\n",
                "Interdiff against v1:\n" + (HEADER + hunk(10, "ten")).indent(2) + "\n" + FIVE,
                FIVE + "\nRange-diff against v1:\n1:  abc ! 1:  def x\n    @@ mm/a.c\n    -+5\n-:  --- > 2:  123 y\n",
                "--- old/mm/a.c.orig\t2025-01-01 00:00:00\n+++ ./mm/a.c\t2025-01-02 00:00:00\n" + hunk(5, "five"),
                "--- \"a/mm/\\141.c\"\n+++ \"b/mm/\\141.c\"\n" + hunk(5, "five"),
                FIVE.replace("-4,3 +4,3", "-11,3 +11,3"),
                HEADER + hunk(5, "x") + FIVE.replace("-5\n", "-x\n"));
    }

    @ParameterizedTest
    @MethodSource("waysToChangeLineFive")
    void takesWhatGnuPatchTakes(String diff) {
        Series series = read("-", diff);
        assertThat(series.changes()).extracting(Series.FileChange::after).containsExactly(sh("sed s/^5/five/ mm/a.c"));
        assertThat(series.notes()).isEmpty();
    }

    @Test
    void createsAndDeletesAsDiffRuNSays() {
        String diff = sh("mkdir a b; cp -r mm a; cp -r mm b; mv b/mm/b.c b/mm/c.c; diff -ruN a b || true");
        assertThat(read("-", diff).patched().files())
                .hasSize(2)
                .containsEntry("mm/b.c", Versions.ABSENT)
                .containsEntry("mm/c.c", new Overlay.Entry(Overlay.Kind.FILE, "old\n"));
    }

    @Test
    @Needs("git")
    void appliesModesLinksAndBinaryFiles() {
        String change =
                "chmod +x mm/b.c; ln -s a.c mm/l; git add .; git diff --cached --binary $t; git read-tree -u --reset $t";
        String start = "git init -q; git add .; t=$(git write-tree); ";
        assertThat(read("-", sh(start + change)).patched().files())
                .containsEntry("mm/b.c", new Overlay.Entry(Overlay.Kind.EXECUTABLE, "old\n"))
                .containsEntry("mm/l", new Overlay.Entry(Overlay.Kind.SYMLINK, "a.c"));
        assertThat(read("-", sh(start + "printf 'a\\0b' >blob; " + change))
                        .patched()
                        .files())
                .hasSize(3)
                .containsEntry("blob", new Overlay.Entry(Overlay.Kind.FILE, "a\0b"));
    }

    @Test
    void restoresTheSpaceOfAContextLine() {
        sh("printf '\\tx\\n\\nold\\n' >mm/a.c");
        assertThat(read("-", HEADER + "@@ -1,3 +1,3 @@\n\tx\n\n-old\n+new\n").changes())
                .extracting(Series.FileChange::after)
                .containsExactly("\tx\n\nnew\n");
    }

    @Test
    void fallsBackToFuzzAndSaysSo() {
        Series series = read("-", FIVE.replace(" 4\n", " other\n"));
        assertThat(series.changes().get(0).after()).contains("\n4\nfive\n6\n");
        assertThat(series.notes()).containsExactly("applied with fuzz: mm/a.c:4");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "@@ -9,3 +9,x @@",
                "@@ 9,3 +9,3 @@",
                "@ -9,3 +9,3 @@",
                " @@ -9,3 +9,3 @@",
                "@@ -9,3 +9,3",
                "-9,3 +9,3 @@",
                "@@"
            })
    void refusesADamagedSecondHunkHeaderWithItsLine(String header) {
        String diff = FIVE + hunk(10, "ten").replace("@@ -9,3 +9,3 @@", header);
        assertThat(refusal("-", diff))
                .containsExactly("patch 1/1 (stdin): line 8: found '" + header.strip()
                        + "', expected a hunk header such as @@ -1,3 +1,4 @@");
        assertThat(refusal("-", "Subject: x\n\nWhy.\n---\n" + diff).get(0)).contains("line 12: found");
    }

    static Stream<String> endingsThatWouldBeDropped() {
        return Stream.of(
                "+uncounted\n",
                "\n-10\n+ten\n",
                "\n" + hunk(10, "ten").indent(1),
                "--- a/mm/b.c\n",
                "-7\n",
                " 7\n-8\n",
                "\n 7\n+more\n",
                "\n-\tcode();\n",
                "garbage\n 9\n-10\n+ten\n",
                "\n" + hunk(10, "ten"),
                HEADER,
                HEADER + "-10\n+ten\n",
                HEADER.replace("+++", "++") + hunk(10, "ten"),
                "@@ -9,2 +9,3 @@\n 9\n",
                "diff --git a/mm/b.c b/mm/b.c\nindex 1234567..89abcde 100644\n",
                "Binary files a/mm/b.c and b/mm/b.c differ\n");
    }

    @ParameterizedTest
    @MethodSource("endingsThatWouldBeDropped")
    void refusesWhatGnuPatchDropsSilently(String ending) {
        assertThat(refusal("-", FIVE + ending))
                .singleElement()
                .asString()
                .containsPattern("line \\d+: found .*, expected ");
    }

    @Test
    void aMailWhoseOnlyHunkIsDamagedIsNotLeftOut() {
        String mail = "From test Mon Sep 17 00:00:00 2001\nSubject: x\n\n";
        assertThat(refusal(
                                "-",
                                mail + FIVE + "\n" + mail + HEADER
                                        + hunk(10, "ten").substring(1))
                        .get(0))
                .startsWith("patch 2/2");
    }

    @Test
    void aMailKeepsAFirstFileThatGitTakesForItsMessage() {
        assertThat(read("-", "Subject: x\n\n" + FIVE.substring(1) + adding("mm/new.c"))
                        .changes())
                .hasSize(2);
    }

    @Test
    void notesLinesThatMayBeProse() {
        assertThat(read("-", FIVE + "Only in b/mm: new.c\n\n+1 from me\n").notes())
                .containsExactly("ignored outside any hunk: Only in b/mm: new.c; +1 from me");
    }

    @Test
    void listsEveryFailingHunk() {
        String diff = HEADER
                + hunk(3, "x").replace("-3\n", "-no\n")
                + hunk(10, "x")
                + hunk(15, "x").replace("-15\n", "-no\n")
                + FIVE.replace("a.c", "absent.c")
                + adding("mm/b.c");
        assertThat(refusal("-", diff))
                .map(line -> line.replace("patch 1/1 (stdin): ", ""))
                .containsExactly(
                        "hunk 1 at mm/a.c:2 does not apply",
                        "hunk 3 at mm/a.c:14 does not apply",
                        "the tree has no mm/absent.c",
                        "it would create the file mm/b.c, which already exists!");
    }

    @Test
    void neitherReversesNorRepeatsAnAppliedPatch() {
        assertThat(refusal("-", HEADER + "@@ -4,2 +4,3 @@\n 4\n+5\n 6\n"))
                .containsExactly(
                        "patch 1/1 (stdin): the tree already has the change to mm/a.c, or the patch is reversed");
    }

    @Test
    void refusesADamagedHunkAndOtherFormats() {
        for (String diff : List.of(
                FIVE.replace("+five", "five"),
                FIVE + "Index: b/mm/b.c\n1a\nMARKER\n.\n",
                FIVE + "*** a/mm/b.c\n--- b/mm/b.c\n***************\n*** 1 ****\n! old\n--- 1 ----\n! new\n")) {
            assertThat(refusal("-", diff)).singleElement().asString().containsPattern("found .*, expected a .*hunk");
        }
    }

    @Test
    void gnuPatchSeesOnlyHeadersAndHunks() {
        assertThat(Diff.parse("before\n" + FIVE + "Index: b/mm/b.c\n\n1a\nMARKER\n.\n", 1)
                        .text())
                .isEqualTo(FIVE);
    }

    @Test
    void staysInsideItsCopy() {
        String mail = "From test Mon Sep 17 00:00:00 2001\nSubject: x\n\n";
        String link = link("out", scratch.toString());
        for (String diff : List.of(
                adding("../marker"),
                adding(".git/marker"),
                link + adding("out/marker"),
                mail + link + "\n" + mail + adding("out/marker"))) {
            assertThat(refusal("-", diff))
                    .singleElement()
                    .asString()
                    .endsWith("marker is not a source file inside the tree");
        }
        assertThat(scratch.resolve("marker")).doesNotExist();
    }

    @Test
    void doesNotWriteThroughALink() {
        sh("ln -s \"$PWD/mm/a.c\" mm/link.c");
        assertThat(refusal("-", FIVE.replace("a.c", "link.c")).get(0)).contains("mm/link.c is not a regular file");
        assertThat(tree.resolve("mm/a.c")).content().doesNotContain("five");
    }

    @Test
    void aDiffThatIsQuotedAboveTheRealOneIsNotApplied() {
        assertThat(Diff.parse("Changes since v1:\n\n" + adding("mm/new.c").indent(4) + "\n" + FIVE, 1)
                        .text())
                .isEqualTo(FIVE);
    }

    @Test
    void notesAFileThatOnlyTheDiffstatHas() {
        assertThat(Diff.parse(" mm/lost.c | 2 +-\n\n" + FIVE, 1).possiblyLostChanges())
                .containsExactly("the diffstat of mm/lost.c, which has no diff");
    }
}
