package dev.pagetwin.checker.linux.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.cli.CliRun;
import dev.pagetwin.checker.cli.Watching;
import dev.pagetwin.checker.common.result.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code linux run} with a litmus test and no kernel. */
class RunOnDesignsTest {
    private static final Path EXAMPLES = Path.of(System.getProperty("pagetwin.root"), "checker/linux/example");

    @TempDir
    private Path directory;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            madvise.pageout                                      | 0 | at the end: pages PTE page swap slot A 0 swap entry - swap-count=1, saved tags
            madvise.pageout; r: ldg; require r:tag=7             | 0 | 1 claim holds
            r: ldg; forbid r:tag=7                               | 1 | forbid r:tag=7 does not hold
            r: ldg; assume r:tag=1; forbid r:tag=7               | 3 | assume r:tag=1 does not hold
            compact                                              | 3 | SKIP: 1 case skipped: the model lacks compact
            any; compact                                         | 3 | SKIP: 1 case skipped: the model lacks compact
            r: ldg; forbid r:instructions=0                      | 3 | SKIP: the model lacks the fact instructions
            madvise.dontneed race=1 delay=*; r: ldg; require r:tag=7 | 1 | does not hold
            madvise.dontneed race=1 delay=*; r: ldg; assume r:!tag=0; require r:tag=7 | 0 | assume left out
            madvise.dontneed race=1 delay=*; r: ldg; exists r:tag=0 | 0 | witness of exists r:tag=0: the steps mmap
            any; r: ldg; exists r:signal=SIGSEGV                 | 0 | witness of exists r:signal=SIGSEGV: any: munmap
            any; r: ldg; exists r:tag=9                          | 3 | does not hold after the calls that can run here
            r: ldg; exists r:tag=9                               | 1 | does not hold FAIL: 1 test failed
            any; o: observe; forbid o:guard                      | 0 | PASS: 1 test passed; any left out some calls
            any; o: observe; forbid o:mlocked                    | 1 | does not hold for any: mlock,
            fork child=B; store fail-nth=*                       | 0 | fail-nth injected 1 failure
            mprotect fail-nth=*                                  | 0 | 1 test passed; fail-nth injected no failure
            m: migrate node=1 fail-nth=*                         | 0 | 1 m:result=unknown
            m: migrate node=1 fail-nth=*; show m:result          | 0 | 1 test passed; some facts are unknown
            m: migrate node=1 fail-nth=*; require m:result=0     | 3 | cannot always tell result
            m: migrate node=1 fail-nth=*; forbid m:result=0      | 1 | does not hold
            m: migrate node=1 fail-nth=*; exists m:result=0      | 0 | 1 claim holds
            any; r: ldg; require r:signal=none                   | 1 | does not hold for any: munmap,
            any; r: ldg; require r:!tag=9                        | 0 | (call r is not made) for any: exit
            any; o: observe; r: ldg; assume o:swapped; require r:tag=7 | 0 | as above for any: madvise.pageout
            any; r: ldg; assume r:tag=9                          | 3 | assume r:tag=9 does not hold
            """)
    void answersAQuestionAboutATaggedPage(String lines, int code, String expected) throws IOException {
        CliRun result = run("mmap mte=yes; store data=1; stg tag=7; " + lines);
        assertThat(result.words()).as("%s", result).contains(expected);
        assertThat(result.code()).as("%s", result).isEqualTo(code);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            mprotect prot=none; r: ldg; forbid r:tag=0..15                  | 3 | the value is never read
            mprotect prot=none; r: load; require r:!data=0                  | 3 | the value is never read
            mprotect prot=none; r: ldg; exists r:!tag=7                     | 3 | the value is never read
            mprotect prot=none; r: ldg; assume r:!tag=7                     | 3 | the value is never read
            s: ldg; mprotect prot=none; r: ldg; forbid s:tag=r:tag          | 3 | the value is never read
            mmap va=1 prot=none; r: read len=2; forbid r:data=3             | 3 | the value is never read
            for p in ro,none; mprotect prot=$p; r: ldg; forbid r:tag=3      | 3 | cannot be judged for p=none
            mprotect prot=none; r: ldg; forbid r:signal=none r:tag=0        | 0 | 1 claim holds
            mprotect prot=none; r: ldg; require r:tag=0                     | 1 | does not hold
            munmap race=1 delay=*; r: ldg; forbid r:tag=3                   | 0 | 1 claim holds
            """)
    void aClaimDoesNotHoldByAValueThatWasNeverRead(String lines, int code, String expected) throws IOException {
        CliRun result = run("mmap mte=yes; " + lines);
        assertThat(result.words()).as("%s", result).contains(expected);
        assertThat(result.code()).as("%s", result).isEqualTo(code);
    }

    private CliRun run(String lines) throws IOException {
        return LinuxCli.of(
                "run", Files.writeString(directory.resolve("t.litmus"), lines.replace("; ", "\n")), "--out", directory);
    }

    @ParameterizedTest
    @CsvSource({"KeepsAfterZap, 1, NoLeakedTagStorage", "GroupsStay, 3, public void leakedTags("})
    @Tag("slow")
    void aDesignThatMayLeakDoesNotPass(String design, int code, String expected) throws IOException {
        Path test = Files.writeString(directory.resolve("t.litmus"), "mmap mte=yes\nstg tag=7\nmadvise.pageout\nany\n");
        CliRun result = LinuxCli.of("run", test, "--design=outside.StoreDesigns$" + design, "--out", directory);
        assertThat(result.words()).contains(expected);
        assertThat(result.code()).as("%s", result).isEqualTo(code);
    }

    @Test
    void theLastLineHasSkippedCases() throws IOException {
        assertThat(run("for c in load,compact; mmap; $c").words())
                .contains("PASS: 1 test passed; some cases were skipped");
    }

    @Test
    void advisesUncheckedOnlyWhereItHelps() throws IOException {
        assertThat(run("mmap fail-nth=*; show 1:result").err()).contains("on a kernel, not with setup unchecked=yes");
        assertThat(run("fork child=B fail-nth=*; show 1:result").err())
                .contains("fork is repeated")
                .doesNotContain("unchecked");
    }

    @Test
    @Tag("slow")
    void oneTestShowsWhereAdiLosesAndLeaksTags() {
        CliRun result = LinuxCli.of(
                "run", EXAMPLES.resolve("swapped.litmus"), "--design=adi", "--design=adi-repaired", "--out", directory);
        assertThat(result.code()).isEqualTo(ExitCode.FAIL);
        assertThat(result.words()).contains("on adi: FAIL", "on adi-repaired: PASS");
        assertThat(result.words())
                .contains(
                        "0 FAILED: breaks NoLeakedTagStorage for any: mmap, mmap mte=yes, munmap,",
                        "0 FAILED: breaks NoLostTags for any: mremap to=1, mremap to=1 dontunmap=yes, fork child=B",
                        "0 FAILED: breaks ProgramReadsItsTags, NoLeakedTagStorage for any: swapoff");
        assertThat(CliRun.of("replay", directory, "--design=adi").code()).isEqualTo(ExitCode.FAIL);
    }

    @Test
    void theModelSaysWhichCallsUnfoldABlock() {
        assertThat(LinuxCli.of("run", EXAMPLES.resolve("unfold.litmus"), EXAMPLES.resolve("move.litmus"))
                        .words())
                .contains(
                        "after:!cont for call=madvise.dontneed,munmap,madvise.pageout",
                        "after:cont for call=mlock",
                        "after:cont for to=2*cont ",
                        "after:!cont for to=2*cont+1");
    }

    @Test
    void watchAnswersEachSave() throws Exception {
        Path test = Files.writeString(directory.resolve("t.litmus"), "mmap\n");
        Watching watching = new Watching("linux", "run", directory.toString());
        try {
            assertThat(watching.next()).contains("PASS");
            Files.writeString(test, "mmap\nforbid 1:result=0\n");
            assertThat(watching.next()).contains("does not hold");
        } finally {
            assertThat(watching.interrupt()).isEqualTo(ExitCode.FAIL);
        }
    }
}
