package dev.pagetwin.checker.linux.series.patch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.fixture.Needs;
import java.util.List;
import org.junit.jupiter.api.Test;

@Needs("patch")
class SeriesReaderTest extends SeriesFixture {
    private void history() {
        sh("""
                git init -q; git config user.name test; git config user.email test@example.org
                for n in 0 1 2; do echo $n >a.c; git add .; git commit -qm "set $n"; done
                git mv a.c b.c; git commit -qm rename
                """);
    }

    private static String mail(String subject, String from, String to) {
        return """
                From test Mon Sep 17 00:00:00 2001
                From: t\u00e9st <test@example.org>
                References: <thread@example.org>
                Subject: %s
                Content-Type: text/plain; charset=ISO-8859-1
                Content-Transfer-Encoding: quoted-printable

                ---
                --- a/a.c
                +++ b/a.c
                @@ -1 +1 @@
                -%s
                +%s

                """.formatted(subject, from, to);
    }

    @Test
    void takesTheLatestVersionOfAThreadInOrder() {
        sh("echo 0 >a.c");
        Series series = read(
                "-",
                mail("[PATCH 1/1] old", "0", "9")
                        + mail("[PATCH v2 0/2] cover", "9", "8")
                        + mail("[PATCH v2 2/2] two", "1", "x=3D=E9")
                        + mail("Re: [PATCH v2 1/2] one", "0", "7")
                        + mail("[PATCH v2 1/2] one", "0", "1"));
        assertThat(series.patches()).extracting(Series.Patch::subject).containsExactly("one", "two");
        assertThat(series.changes())
                .containsExactly(new Series.FileChange(
                        "a.c", "0\n", "x=\u00e9\n", /* onDisk= */ "0\n", List.of(new Series.Hunk(1, 1, 1, 1))));
        assertThat(sh("cat *")).isEqualTo("0\n");
    }

    @Test
    void namesTheBadPatch() {
        sh("echo 0 >a.c");
        String first = mail("[PATCH 1/2] one", "0", "1");
        assertThatThrownBy(() -> read("-", first + mail("[PATCH 2/2] two", "5", "6")))
                .isInstanceOf(BadInput.class)
                .hasMessage("patch 2/2 (two): hunk 1 at a.c:1 does not apply");
        assertThatThrownBy(() -> read("-", "")).hasMessageContaining("holds no patch");
        assertThatThrownBy(() -> read("../absent", "")).hasMessageContaining("no readable file");
    }

    @Test
    @Needs("git")
    void directoryRangeAndPipeAgree() {
        history();
        assertThat(read("HEAD~3..HEAD~1", "").patched().files())
                .containsEntry("b.c", Versions.ABSENT)
                .containsEntry("a.c", new Overlay.Entry(Overlay.Kind.FILE, "2\n"));
        sh(
                "git tag end; git format-patch -3 --cover-letter -o out; git checkout -q HEAD~3; mkfifo pipe; git diff HEAD end >pipe &");
        var changes = read(tree.resolve("pipe").toString(), "").changes();
        Series range = read("HEAD..end", "");
        assertThat(changes).hasSize(2).isEqualTo(range.changes());
        assertThat(read(tree.resolve("out").toString(), "").patches())
                .hasSize(3)
                .isEqualTo(range.patches());
    }

    @Test
    @Needs("git")
    void readsUncommittedChangesWithoutWriting() {
        assertThat(read(null, "").patches()).isEmpty();
        history();
        String checksum = "find . -type f | sort | xargs cksum";
        String before = sh("touch -t 200101010000 b.c; " + checksum);
        assertThat(read(null, "").patches()).isEmpty();
        assertThat(sh(checksum)).isEqualTo(before);
        sh("mkdir include; echo 3 | tee b.c include/new.h include/notes.log");
        Series series = read(null, "");
        assertThat(series.changes()).extracting(Series.FileChange::path).containsExactly("b.c", "include/new.h");
        assertThat(series.patched()).isEqualTo(Overlay.NONE);
    }

    @Test
    @Needs("git")
    void aWorktreeHasStagedUnstagedAndNewSourcesButNoOutputFiles() {
        sh("mkdir mm; echo 0 | tee mm/Makefile mm/staged.c mm/edited.c mm/gone.c; echo '*.mod.c' >.gitignore");
        history();
        sh("""
                git worktree add -q other; cd other; mkdir out
                echo 1 | tee mm/staged.c mm/edited.c mm/new.c mm/new.cex mm/ti-adc12138.c mm/built.mod.c
                git add mm/staged.c; rm mm/gone.c
                echo 1 | tee test.c out/test.c mm/lost-tags-3af631fe.c mm/lost-tags-3af631fe.cex
                """);
        tree = tree.resolve("other");
        assertThat(read(null, "").changes())
                .extracting(Series.FileChange::path)
                .containsExactly("mm/edited.c", "mm/gone.c", "mm/new.c", "mm/staged.c", "mm/ti-adc12138.c");
    }
}
