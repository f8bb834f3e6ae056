package dev.pagetwin.checker.linux.html;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.linux.coverage.ChangedLine;
import dev.pagetwin.checker.linux.coverage.CoverageReport;
import dev.pagetwin.checker.linux.coverage.HunkCoverage;
import dev.pagetwin.checker.linux.coverage.Reason;
import dev.pagetwin.checker.linux.patch.Series;
import java.util.List;
import org.junit.jupiter.api.Test;

class PatchPageTest {
    @Test
    void annotatesAndEscapesTheDiff() {
        var hunk = new Series.Hunk(2, 1, 2, 1);
        var file = new Series.FileChange("mm/a.c", "a\nold\nz\n", "a\n\t<new>\nz\n", List.of(hunk));
        var line = new ChangedLine("mm/a.c", 2, "f", ChangedLine.Status.NEVER_RAN, Reason.NONE, false);
        var report =
                new CoverageReport(List.of(new HunkCoverage(file, hunk, List.of(line), false)), List.of(), List.of());
        assertThat(PatchPage.html("FAIL", List.of("the summary"), List.of("lost\n<tags>"), report, null))
                .containsSubsequence(
                        "the summary",
                        "lost\n&lt;tags&gt;",
                        "mm/a.c:2",
                        "1  a",
                        "2 -old",
                        "never ran     2 +        &lt;new&gt;",
                        "3  z");
    }
}
