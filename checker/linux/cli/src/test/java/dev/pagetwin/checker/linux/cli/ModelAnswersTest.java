package dev.pagetwin.checker.linux.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.pagetwin.checker.cli.CliRun;
import dev.pagetwin.checker.cli.pages.MarkdownPages;
import dev.pagetwin.checker.common.result.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What {@code linux run} says where Linux has a choice, where its releases differ, and where the model has a limit. */
class ModelAnswersTest {
    private static final String LAZYFREE =
            "setup order=2; mmap len=4; store len=4 data=1; madvise.free len=4; store va=1 data=2; "
                    + "madvise.dontneed va=1; madvise.pageout len=4; r: load; require r:data=1";
    private static final String READAHEAD =
            "mmap len=4 map=shared; store len=4 data=1; madvise.pageout len=4; load; a: observe va=1; forbid a:swapcache";
    private static final String PENDING_IO = "setup swap=loop; mmap; store data=1; madvise.pageout; reclaim; observe";
    private static final String REUSE =
            "setup order=cont; mmap len=cont; store len=cont data=1; fork child=B; exit mm=B; "
                    + "store data=2; a: observe; show a:order; require a:order=4";
    private static final String AFTER_EXIT =
            "setup swap=loop; mmap len=2; store len=2 data=1; fork child=B; exit mm=B; madvise.pageout; observe len=2";
    private static final String FALLOCATED = "mmap map=shared; fallocate; ";

    @TempDir
    private Path directory = Path.of("");

    private CliRun run(String lines, Object... options) throws IOException {
        Path file = Files.writeString(directory.resolve("t.litmus"), lines.replace("; ", "\n"));
        return LinuxCli.of(Stream.concat(Stream.of("run", file, "--out", directory), Stream.of(options))
                .toArray());
    }

    @Test
    void aZapOfTheOnlyDirtyPteLetsALazyfreeFolioGo() throws IOException {
        assertThat(run(LAZYFREE).words()).contains("always data=0", "FAIL: require r:data=1 does not hold");
    }

    @Test
    void readaheadIsAnOutcomeOfTheReleaseThatHasIt() throws IOException {
        assertThat(run(READAHEAD).words()).contains("forbid a:swapcache does not hold as Linux 6.12; it does as 7.3");
        assertThat(run("setup readahead=none; " + READAHEAD).code()).isEqualTo(ExitCode.PASS);
    }

    @Test
    @Tag("slow")
    void choicesOfReadaheadThatLeaveNoTraceDoNotMultiply() throws IOException {
        String round = "madvise.pageout len=4; read len=4; ";
        assertThat(run("mmap len=4 map=shared; store len=4 data=1; " + round.repeat(6))
                        .words())
                .containsPattern("PASS: 1 outcome in \\d\\d runs");
    }

    @ParameterizedTest
    @Tag("slow")
    @CsvSource(delimiter = '|', textBlock = """
            loop | madvise.pageout len=pmd; fork child=B          | a:!present a:order=0 (model: only as Linux 6.12)
            zram | fork child=B                                   | a:order=0 (model: only as Linux 6.12)
            loop | reclaim len=256 wait=100000; store va=1 data=2 | a:!present
            """)
    void aCollapseMayBeRefusedOrGiveUp(String device, String calls, String refused) throws IOException {
        String test = "setup swap=" + device + " readahead=none; mmap len=pmd; store data=1; " + calls
                + "; collapse len=pmd; a: observe; show a:present,order";
        assertThat(run(test).words()).contains(refused, "a:order=9");
    }

    @ParameterizedTest
    @CsvSource({
        "x.cc, build it for arm64",
        "x.rs, build it for arm64",
        "x.py, is a script",
        "x.patch, give it to --patch"
    })
    void aFileOfAnotherKindIsNotReadAsALitmusTest(String name, String advice) throws IOException {
        CliRun result = LinuxCli.of("run", Files.writeString(directory.resolve(name), "int main() {}\n"));
        assertThat(result.err()).contains(name + ": ", advice).hasLineCount(1);
    }

    @Test
    void theGuidesUncheckedTestIsRefusedWithoutItsSetupAndSkippedByTheModel() throws IOException {
        String setup = "setup unchecked=yes\n";
        String guide = Files.readString(MarkdownPages.ROOT.resolve("checker/linux/docs/write-a-litmus-test.md"));
        assertThat(guide).contains("```\n" + setup);
        int start = guide.indexOf(setup, guide.indexOf("```\n" + setup)) + setup.length();
        String calls = guide.substring(start, guide.indexOf("```", start));

        assertThat(run(calls).code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(run(setup + calls).words()).contains("the model lacks setup unchecked=yes");
    }

    @Test
    void rowsAndClaimsNameTheirRelease() throws IOException {
        CliRun result = run(REUSE);
        assertThat(result.words())
                .contains(
                        "1 a:order=0 (model: only as Linux 6.12)",
                        "1 a:order=4 (model: only as Linux 7.3)",
                        "require a:order=4 does not hold as Linux 6.12; it does as 7.3");
        assertThat(result.code()).isEqualTo(ExitCode.FAIL);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            a: observe; require a:resident  | 3 | a limit of the model makes resident unknown. fallocate leaves
            a: observe; forbid a:resident   | 3 | a limit of the model makes resident unknown. fallocate leaves
            a: observe                      | 0 | PASS: 1 test passed; a limit of the model makes some facts unknown
            a: observe; show a:dirty        | 0 | Unknown from there on: dirty
            a: load; require a:data=0       | 0 | ? is unknown: fallocate leaves
            a: load; show a:faults          | 0 | Unknown from there on: faults
            """)
    void aLimitIsNamedAndHidesItsFacts(String lines, int code, String expected) throws IOException {
        CliRun result = run(FALLOCATED + lines);
        assertThat(result.words()).contains(expected);
        assertThat(result.code()).isEqualTo(code);
    }

    @Test
    void aLimitDoesNotTouchEarlierCallsOrOtherFacts() throws IOException {
        String test = "mmap map=shared; a: observe; fallocate; b: observe; show b:block; require a:!resident b:!block";
        assertThat(run(test).words()).contains("1 claim holds").doesNotContain("limit");
    }

    @Test
    void theEndStateIsATable() throws IOException {
        assertThat(run("mmap len=4 mte=yes; store len=3 data=1; madvise.pageout va=2")
                        .out()
                        .lines())
                .containsSequence(
                        "  - at the end:",
                        "    pages   PTE              page          swap slot",
                        "    A 0..1  writable, dirty  anon, tagged  -",
                        "    A 2     swap entry       -             swap-count=1, saved tags",
                        "    A 3     none             -             -");
    }

    @Test
    void jsonAndHtmlHaveTheTable() throws IOException {
        String test = "for n in 1,2; mmap; store data=$n; r: load; o: observe; show o:present";
        JsonObject outcomes = JsonParser.parseString(run(test, "--json").out())
                .getAsJsonObject()
                .getAsJsonArray("tests")
                .get(0)
                .getAsJsonObject()
                .getAsJsonObject("outcomes");
        assertThat(outcomes).isEqualTo(JsonParser.parseString("""
                {"columns": ["runs"], "always": {"o:present": "yes"}, "rows": [
                  {"runs": [1], "facts": {"r:data": "1"}, "text": "r:data=1 for n=1"},
                  {"runs": [1], "facts": {"r:data": "2"}, "text": "r:data=2 for n=2"}]}"""));

        run(test, "--html", directory.resolve("report"));
        assertThat(Files.readString(directory.resolve("report/index.html")))
                .contains("<th scope=\"row\">r:data&#x3D;2 for n&#x3D;2</th><td class=\"num\">1</td>")
                .doesNotContain("U+000A");
    }

    @Test
    void theTableComesFirst() throws IOException {
        assertThat(run("mmap mte=yes; stg tag=1; madvise.pageout; munmap", "--design", "adi", "--design", "mte")
                        .out())
                .startsWith("outcomes of ");
        assertThat(run("mmap mte=yes; stg tag=1; madvise.pageout; munmap", "--design", "adi")
                        .words())
                .containsSubsequence("runs outcome", "written to");
    }

    @Test
    @Tag("slow")
    void twoAnyLinesCountEachCaseOnce() throws IOException {
        List<String> twice =
                run("mmap prot=none; any; any").out().lines().limit(3).toList();
        String runs = twice.get(1).replaceFirst(".* in ([\\d,]+) runs.*", "$1");
        assertThat(run("mmap prot=none; any 2").words()).contains(" in " + runs + " runs");
    }

    /** One run has all tests, so that each kernel boots once. */
    @Test
    @Tag("qemu")
    void bothReleasesShowAnOutcomeOfTheModel() throws IOException {
        String usedTwice = "mmap; store data=1; fork child=B; load mm=B; reclaim len=256 wait=100000; observe";
        List<String> tests = List.of(LAZYFREE, PENDING_IO, AFTER_EXIT, usedTwice, READAHEAD, REUSE);
        Path files = Files.createDirectory(directory.resolve("tests"));
        for (int i = 0; i < tests.size(); i++) {
            Files.writeString(files.resolve(i + ".litmus"), tests.get(i).replace("; ", "\n"));
        }
        CliRun result =
                LinuxCli.of("run", files, "--design", "mte", "--kernel", "6.12", "--kernel", "7.3", "--out", directory);

        assertThat(result.out()).startsWith("outcomes of ");
        String agree = ".litmus: PASS: the outcomes differ in 0 of 1 case";
        assertThat(result.words())
                .contains("0.litmus: FAIL: the outcomes differ in 0 of 1 case; it fails on mte, 6.12, 7.3")
                .contains("1" + agree, "2" + agree, "3" + agree)
                .contains("4.litmus on 7.3: PASS", "1 1 0 a:order=0 (model: only as Linux 6.12)")
                .doesNotContain("a gap");
    }

    @Test
    @Tag("qemu")
    void largeShmemFoliosBehaveAsTheManualSays() {
        Path tests = Path.of(System.getProperty("pagetwin.root"), "checker/linux/counterexamples/litmus/shmem");
        CliRun result = LinuxCli.of("run", tests, "--kernel", "6.12", "--kernel", "7.3", "--out", directory);
        assertThat(result.words())
                .contains(
                        "1 0 after:order=0*5,-,0*10 0 1 after:order=2*4,0,-,0*2,3*8",
                        "1 0 after:order=9 0 1 after:order=4",
                        "1 0 after:order=0 0 1 after:order=9");
        assertThat(result.code()).isEqualTo(ExitCode.PASS);
    }
}
