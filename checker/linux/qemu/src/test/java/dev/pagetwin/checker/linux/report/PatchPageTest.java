package dev.pagetwin.checker.linux.report;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.linux.series.coverage.ChangedLine;
import dev.pagetwin.checker.linux.series.coverage.CoverageReport;
import dev.pagetwin.checker.linux.series.coverage.HunkCoverage;
import dev.pagetwin.checker.linux.series.coverage.Reason;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class PatchPageTest {
    @Test
    void opensWithTheVerdictTheFailureAndTheDiff() {
        var hunk = new Series.Hunk(2, 1, 2, 1);
        var file = new Series.FileChange(
                "mm/a.c", "a\nold\nz\n", "a\n\t<new>\nz\n", /* onDisk= */ "a\nold\nz\n", List.of(hunk));
        var line = new ChangedLine("mm/a.c", 2, "f", ChangedLine.Status.NEVER_RAN, Reason.NONE, false);
        var report =
                new CoverageReport(List.of(new HunkCoverage(file, hunk, List.of(line), false)), List.of(), List.of());
        var failure = TestResult.of("bug", Verdict.FAIL, "")
                .withDetail("lost\n<tags>")
                .withHtml(() -> "");
        assertThat(new PatchPage(
                                "mm: be new",
                                "FAIL: one",
                                List.of(failure),
                                List.of(),
                                List.of(),
                                List.of(),
                                report,
                                List.of("the summary"),
                                List.of(),
                                null)
                        .html())
                .containsSubsequence(
                        "mm: be new</span> FAIL: one</h1>",
                        "href=\"bug.html\"",
                        "lost\n&lt;tags&gt;",
                        "mm/a.c:2",
                        "1  a",
                        "2 -old",
                        "never ran     2 +        &lt;new&gt;",
                        "3  z",
                        "<details>",
                        "the summary");
    }

    @Test
    void hunksThatAreCloseShareTheirContext() {
        String before = IntStream.rangeClosed(1, 30)
                .mapToObj(line -> "line" + line + ";\n")
                .collect(Collectors.joining());
        String after = before.replaceAll("line(2|5|25);", "changed;");
        var hunks = Stream.of(2, 5, 25)
                .map(line -> new Series.Hunk(line, 1, line, 1))
                .toList();
        var file = new Series.FileChange("mm/a.c", before, after, /* onDisk= */ before, hunks);
        var coverage = new CoverageReport(
                hunks.stream()
                        .map(hunk -> new HunkCoverage(file, hunk, List.of(), false))
                        .toList(),
                List.of(),
                List.of());

        assertThat(new PatchPage(
                                "", "PASS", List.of(), List.of(), List.of(), List.of(), coverage, List.of(), List.of(),
                                null)
                        .html())
                .containsOnlyOnce("<h3>mm/a.c")
                .containsOnlyOnce("line3;")
                .containsOnlyOnce("line4;")
                .containsSubsequence(
                        "line1;", "-line2;", "-line5;", "line8;", "13 unchanged lines", "line22;", "line28;")
                .doesNotContain("line9;", "line21;", "line29;");
    }
}
