package dev.pagetwin.checker.linux.archive;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.archive.Installation;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.cli.FakeLinux;
import dev.pagetwin.checker.model.fixture.Needs;
import java.io.IOException;
import java.lang.module.ModuleFinder;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The second program in the release archive, on a fake kernel tree. */
class LinuxArchiveIT {
    /** The artifacts that a LitmusContract adds to the library, and their module names. */
    private static final Map<String, String> LIBRARY = Map.of(
            "pagetwin-linux-common", "dev.pagetwin.checker.linux.common",
            "pagetwin-litmus", "dev.pagetwin.checker.litmus",
            "pagetwin-linux-jqwik", "dev.pagetwin.checker.linux.jqwik");

    private static final String OPTIONS = " --no-sandbox --fail-fast --strategy=random --steps=4000 --threads=1";

    @TempDir
    private static Path root;

    private static Installation archive;
    private static Path installed;
    private static FakeLinux linux;

    @BeforeAll
    static void unpack() throws IOException {
        linux = new FakeLinux(root, "warning old_bug on mlock, mremap");
        // Without --tree, a command knows the top of a tree by this file.
        Output.write(root.resolve("linux/Kconfig"), "");
        Output.write(
                root.resolve("wrong.patch"),
                FakeLinux.patch("mm: warn", "mmap", FakeLinux.seed("warning new_bug on mlock")));
        archive = new Installation(root);
        installed = archive.directory();
        if (Subprocess.findOnPath("git") != null) {
            commitTheSeries();
        }
    }

    private static void commitTheSeries() {
        sh(0, """
                cd linux
                git init -q; git config user.name test; git config user.email test@example.org
                git add .; git commit -qm base; git tag base
                git apply ../wrong.patch; git commit -qam 'mm: warn'; git tag series
                git checkout -q base
                """);
    }

    @AfterAll
    static void stop() throws IOException {
        linux.close();
    }

    private static String sh(int expectedCode, String script) {
        return archive.sh(expectedCode, script);
    }

    @Test
    void theMavenRepositoryHasTheLibraryWithModuleNamesAndTheLicence() throws IOException {
        archive.assertPublished("pagetwin-linux", ".pom");
        for (Map.Entry<String, String> library : LIBRARY.entrySet()) {
            archive.assertPublished(library.getKey(), ".pom", ".jar", "-sources.jar");
            String stem =
                    "repository/dev/pagetwin/%1$s/%2$s/%1$s-%2$s".formatted(library.getKey(), Installation.VERSION);
            assertThat(ModuleFinder.of(installed.resolve(stem + ".jar")).findAll())
                    .singleElement()
                    .matches(found -> found.descriptor().name().equals(library.getValue()));
            for (String jar : new String[] {stem + ".jar", stem + "-sources.jar"}) {
                try (FileSystem contents = FileSystems.newFileSystem(installed.resolve(jar))) {
                    assertThat(contents.getPath("META-INF/LICENSE"))
                            .as(jar)
                            .hasSameTextualContentAs(installed.resolve("LICENSE"));
                }
            }
        }
    }

    @Test
    void hasItsCounterexamples() {
        assertThat(installed.resolve("checker/linux/counterexamples/known/6.12.txt"))
                .isNotEmptyFile();
        assertThat(installed.resolve("checker/linux/counterexamples/litmus")).isNotEmptyDirectory();
    }

    @Test
    void hasLicencesCompletionAndManPages() {
        assertThat(installed.resolve("THIRD-PARTY.txt")).content().contains("run.endive");
        assertThat(sh(0, "pagetwin completion")).contains("slow-paths", "promises");
        assertThat(installed.resolve("share/man/man1/pagetwin-linux-check.1"))
                .content()
                .contains(".TH ", "\\-\\-baseline", ".SH \"EXAMPLES\"");
    }

    @Test
    void hasTheFilesThatTheExamplesName() {
        sh(0, "cd \"$INSTALLED\"; ls $(grep -hoE ' checker/(linux/)?example/[^ :]*' checker/linux/{.,docs}/*.md)");
    }

    @Test
    void anErrorStopsGitBisect() {
        sh(ExitCode.BISECT_ABORT, "pagetwin linux replay --tree linux --bisect typo.cex");
    }

    @Test
    @Tag("slow")
    @Needs({"git", "patch"})
    void gitBisectFindsTheCommit() {
        assertThat(sh(0, """
                git clone -q linux history; cd history
                git config user.name test; git config user.email test@example.org
                git commit -q --allow-empty -m before; git cherry-pick series; git commit -q --allow-empty -m after
                pagetwin linux check --tree . --patch base..series --out ../found %s || true
                git bisect start HEAD base
                git bisect run pagetwin linux replay --tree . --bisect --no-sandbox ../found/*new_bug*.cex
                git log -1 --format=%%s bisect/bad
                """.formatted(OPTIONS))).endsWith("mm: warn\n");
    }

    @Test
    @Tag("slow")
    @Needs({"git", "patch"})
    void checksTheUncommittedChangeAndIgnoresItsOwnOutput() {
        sh(0, "git -C linux worktree add -q ../edited base; git -C edited apply ../wrong.patch");
        String first = sh(ExitCode.FAIL, "cd edited/mm; pagetwin linux check --tree .." + OPTIONS);
        assertThat(first).contains("uncommitted changes", "WARNING in new_bug", "1 of 1 changed line ran");
        assertThat(root.resolve("edited/mm")).isDirectoryContaining("glob:**new_bug-*.c");
        String kernels = sh(0, "ls cache/builds/kernels");

        assertThat(sh(ExitCode.FAIL, "cd edited; pagetwin linux check" + OPTIONS))
                .isEqualTo(first);
        assertThat(sh(0, "ls cache/builds/kernels")).isEqualTo(kernels);
    }

    @Test
    @Tag("slow")
    @Needs({"git", "patch"})
    void aGitRangeGivesCiReports() {
        assertReports("base..series", "range");
    }

    @Test
    @Tag("slow")
    @Needs({"git", "patch"})
    void anMboxWithoutMessageIdsGivesCiReports() {
        sh(0, "git -C linux format-patch --stdout base..series >plain.mbox");
        assertReports("../plain.mbox", "mbox");
    }

    /** A local mbox stands for the list's archive. */
    @Test
    @Needs({"git", "patch", "b4"})
    @Tag("slow")
    void aMessageIdGivesCiReports() {
        String id = sh(0, """
                git -C linux format-patch --stdout --thread --cover-letter base..series >thread.mbox
                printf '#!/bin/sh\\nexec %s "$@" --use-local-mbox ../thread.mbox' "$(command -v b4)" >b4
                install b4 bin
                grep -i -m1 ^message-id thread.mbox
                """);
        assertReports(id.split("[<>]")[1], "mail");
    }

    private static void assertReports(String series, String out) {
        sh(ExitCode.FAIL, "cd linux; \"$INSTALLED/checker/linux/docs/check-series\" " + series + " " + out + OPTIONS);
        Path reports = root.resolve("linux").resolve(out);
        assertThat(reports.resolve("junit.xml")).content().contains("<failure", "new_bug", "mm: warn");
        assertThat(reports.resolve("pagetwin.sarif")).content().contains("new_bug", "\"mm/mmap.c\"");
        assertThat(reports.resolve("html/index.html")).content().contains("new_bug");
    }
}
