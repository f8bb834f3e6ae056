package dev.pagetwin.checker.linux.report;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.linux.coverage.ChangedLine;
import dev.pagetwin.checker.linux.coverage.CoverageReport;
import dev.pagetwin.checker.linux.coverage.HunkCoverage;
import dev.pagetwin.checker.linux.coverage.Reason;
import dev.pagetwin.checker.linux.patch.Series;
import java.util.List;
import org.junit.jupiter.api.Test;

class PatchPageTest {
    @Test
    void opensWithTheVerdictTheFailureAndTheDiff() {
        var hunk = new Series.Hunk(2, 1, 2, 1);
        var file = new Series.FileChange("mm/a.c", "a\nold\nz\n", "a\n\t<new>\nz\n", List.of(hunk));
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
                                report,
                                List.of("the summary"),
                                List.of(),
                                null)
                        .html())
                .containsSubsequence(
                        "mm: be new</span> FAIL: one</h1>",
                        "lost\n&lt;tags&gt;",
                        "href=\"bug.html\"",
                        "mm/a.c:2",
                        "1  a",
                        "2 -old",
                        "never ran     2 +        &lt;new&gt;",
                        "3  z",
                        "<details>",
                        "the summary");
    }
}
