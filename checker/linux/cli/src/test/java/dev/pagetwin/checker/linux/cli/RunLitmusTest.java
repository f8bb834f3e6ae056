package dev.pagetwin.checker.linux.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.cli.CliRun;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.model.fixture.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jsoup.Jsoup;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * {@code linux run} and {@code linux check --run} from a litmus test to the exit code, on a tree that has a bug of its
 * own.
 */
@Tag("slow")
@Needs("patch")
class RunLitmusTest {
    private static FakeLinux linux;

    @TempDir
    private Path directory;

    @BeforeAll
    static void createTree(@TempDir Path root) throws IOException {
        linux = new FakeLinux(root, "warning old_bug on mlock len=7");
    }

    @AfterAll
    static void stop() throws IOException {
        linux.close();
    }

    private Path write(String bug, String test) {
        Output.write(
                directory.resolve("series.mbox"),
                FakeLinux.patch("mm: unmap", "munmap", bug.isEmpty() ? "count(mm);" : FakeLinux.seed(bug)));
        Output.write(directory.resolve("t.litmus"), test.replace("; ", "\n"));
        return directory.resolve("t.litmus");
    }

    private String run(int code, String bug, String test, String... options) {
        CliRun result = linux.run(
                directory,
                "run",
                Stream.concat(Stream.of("--patch=series.mbox", "--out=new", write(bug, test)), Stream.of(options))
                        .toArray());
        assertThat(result.code()).as("%s", result).isEqualTo(code);
        return result.words() + result.err();
    }

    @Test
    void aPassSaysWhetherTheQuestionReachedThePatch() {
        assertThat(run(ExitCode.PASS, "", "mmap; munmap"))
                .contains("the calls ran mm/munmap.c:", "no behaviour change");
        assertThat(run(ExitCode.PASS, "", "mmap race=1 delay=99999; sleep"))
                .contains("the calls ran no changed line", "the calls of a race never overlapped")
                .contains("put delay=*", "not required, since --fail-under is 0", "the patch is untested");
        assertThat(run(ExitCode.PASS, "", "mmap; munmap fail-nth=99")).contains("fail-nth injected no failure");
    }

    @Test
    void theTableIsTheSameWhenTheBaseIsCached() {
        String test = "mmap len=3; store data=4; munmap race=1 delay=*; load; observe";
        assertThat(run(ExitCode.PASS, "", test)).isEqualTo(run(ExitCode.PASS, "", test));
    }

    @Test
    void aFailingRaceHasTwoColumnsAndACounterexample() {
        assertThat(run(ExitCode.FAIL, "warning new_bug on munmap race=1, load", "mmap; load race=1 delay=*; munmap"))
                .contains("thread 1 | thread 2", "when call 2 began", "found 1 new failure: WARNING in new_bug")
                .containsPattern("written to \\S+\\.cex");
    }

    @Test
    void aCallThatNoLongerWorksFails() {
        assertThat(run(ExitCode.FAIL, "wrong-result on munmap, madvise.cold", "munmap; mmap; madvise.cold"))
                .contains("EINVAL from madvise.cold");
    }

    @Test
    void theCallsOfANewBugHaveTheKernelLog() throws IOException {
        String bug = "wrong-result on munmap, madvise.cold; log made up on munmap";
        String test = "munmap; mmap; madvise.cold";
        String callsWithLog = "1 munmap mm=A va=0 | made up 2 madvise.cold mm=A va=0";
        assertThat(run(ExitCode.FAIL, bug, test)).containsOnlyOnce(callsWithLog);

        Path cex = Directories.filesBelow(directory.resolve("new")).stream()
                .filter(file -> file.toString().endsWith(".cex"))
                .findFirst()
                .orElseThrow();
        assertThat(Files.readString(cex)).doesNotContain("made up");
        CliRun replay = linux.run(directory, "replay", "--patch=series.mbox", cex);
        assertThat(replay.words()).containsOnlyOnce(callsWithLog);

        // Files that the user has edited stay, and the new ones get other names.
        String stem = cex.toString().replace(".cex", "");
        List<String> extensions = List.of(".cex", ".txt", ".c");
        for (String extension : extensions) {
            Files.writeString(Path.of(stem + extension), "mine");
        }
        String again = run(ExitCode.FAIL, bug, test);
        for (String extension : extensions) {
            assertThat(Path.of(stem + extension)).hasContent("mine");
            assertThat(again).contains(stem + "-2" + extension);
        }
        assertThat(Path.of(stem + "-2.txt")).content().contains("-2.cex", "-2.c\n");

        // A dangling link prevents the write, so the result shows the file's contents.
        Files.createSymbolicLink(directory.resolve("link"), directory.resolve("missing"));
        CliRun unwritten = linux.run(directory, "run", "--patch=series.mbox", "--out=link", write(bug, test));
        assertThat(unwritten.words()).containsSubsequence("cex syscalls 1", callsWithLog, "oracle");
    }

    @Test
    void aBehaviourChangeFailsOnlyIfTheUserForbidsIt() {
        String bug = "small-folios on munmap";
        String test = "munmap; mmap; observe";
        assertThat(run(ExitCode.PASS, bug, test)).contains("3:valid (only with the patch)", "1 behaviour change");
        run(ExitCode.FAIL, bug, test, "--no-functional-change");
        assertThat(run(ExitCode.FAIL, bug, test + "; forbid 3:valid"))
                .contains("forbid 3:valid does not hold; it does on the base");
    }

    @Test
    void anAcceptedClaimDoesNotHideTheNext() {
        String bug = "small-folios on munmap";
        String test = "munmap; mmap; observe; forbid 3:valid";
        run(ExitCode.PASS, bug, test, "--record-baseline=known");
        run(ExitCode.PASS, bug, test, "--baseline=known");
        run(ExitCode.FAIL, bug, test + "; require 3:!valid", "--baseline=known");
    }

    @Test
    void aClaimThatTheBaseBreaksTooIsNotBlamedOnThePatch() {
        assertThat(run(ExitCode.INCONCLUSIVE, "", "mmap; load; require 2:data=1"))
                .contains("nor does it on the base")
                .doesNotContain("FAIL");
    }

    @Test
    void aFailingCaseHasARowAndItsProgramIsListedOnce() {
        assertThat(run(
                        ExitCode.FAIL,
                        "warning new_bug on munmap len=2",
                        "for n in 1,2; mmap len=2; load; munmap len=$n"))
                .contains("in the runs that pass, data=0", "1 FAILED for n=2")
                .containsOnlyOnce("munmap mm=A va=0 len=2");
    }

    @Test
    void aBugOfTheBaseLeavesTheQuestionOpen() {
        assertThat(run(ExitCode.INCONCLUSIVE, "", "mmap len=7; mlock len=7"))
                .contains("no outcome for 1 case", "same-on-base")
                .doesNotContain("len=7");
    }

    @Test
    void theRunsNextToABugOfTheBaseAreNotListed() {
        assertThat(run(ExitCode.INCONCLUSIVE, "", "for n in 6,7; mmap len=7; mlock len=$n"))
                .contains("the kernel log of a possible security bug", "so the outcomes are in")
                .doesNotContain("mlock mm=A", "n=6");
    }

    @Test
    void reportsSyntaxErrorsWithoutAKernel() {
        CliRun result = LinuxCli.of("run", "--tree", directory.resolve("none"), write("", "mmap; lod"));
        assertThat(result.code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(result.err()).hasLineCount(1).contains("t.litmus:2:1: found 'lod'");
        assertThat(run(ExitCode.BAD_INPUT, "", "mmap", "--exhaustive")).contains("--exhaustive: has no effect");
    }

    @Test
    void aCheckFindsWhatOnlyTheTestReaches() {
        Path test = write("warning new_bug on munmap va=123 len=45", "munmap va=123 len=45");
        CliRun result = linux.run(directory, "check", "--patch=series.mbox", "--out=new", "--fail-fast", "--run", test);
        assertThat(result.code()).as("%s", result).isEqualTo(ExitCode.FAIL);
        assertThat(result.words()).contains("Found by: " + test, "1 of 1 changed line ran");
        assertThat(directory.resolve("new/pagetwin-report.txt"))
                .content()
                .contains("the search, because of --fail-fast");
    }

    @ParameterizedTest
    @ValueSource(strings = {"stall", "panic"})
    void theLinesOfACallThatNeverReturnsHaveRun(String effect) {
        assertThat(run(ExitCode.FAIL, effect + " new_bug on munmap len=5", "munmap len=5"))
                .contains("the calls ran mm/munmap.c:", "1 of 1 changed line ran");
    }

    @Test
    void aBrokenClaimShowsThePagesOfACaseThatBreaksIt() throws IOException {
        Path html = directory.resolve("html");
        run(
                ExitCode.FAIL,
                "small-folios on munmap len=2",
                "for n in 1,2; munmap len=$n; mmap; observe; forbid 3:valid",
                "--html=" + html);
        String page = Jsoup.parse(html.resolve("index.html").toFile())
                .select("main > p > a:contains(The pages)")
                .attr("href");
        assertThat(Jsoup.parse(html.resolve(page).toFile()).text())
                .contains("va=0 len=2", "at call 3: forbid 3:valid", "first difference")
                .doesNotContain("pagetwin linux replay");
    }

    @Test
    void aBrokenClaimNextToABugOfTheBaseShowsNoCallsOrPages() {
        Path html = directory.resolve("html");
        String test = "for n in 6,7; munmap; mmap len=7; observe; mlock len=$n; forbid 3:valid";
        assertThat(run(ExitCode.FAIL, "small-folios on munmap", test, "--html=" + html))
                .contains("does not hold")
                .doesNotContain("mlock mm=A", "First difference", "n=6");
        assertThat(html.toFile().list()).containsExactly("index.html");
    }

    @Test
    void anyDoesNotGiveAwayTheCallWithABugOfTheBase() {
        assertThat(run(ExitCode.INCONCLUSIVE, "", "mmap len=7; any; r: load; exists r:signal=SIGSEGV"))
                .contains("so the outcomes are in")
                .doesNotContain("mlock", "witness", "checked for leaks");
    }
}
