package dev.pagetwin.checker.linux.run.tree;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.Baseline;
import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.report.KernelReport;
import dev.pagetwin.checker.linux.report.KernelSummary;
import dev.pagetwin.checker.linux.series.patch.Bisection;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AttributionAnswerTest {
    @TempDir
    Path out;

    private RunContext context() {
        return new RunContext(
                Budget.DEFAULT, 1, null, out, false, Progress.NONE, Stop.NEVER, new Baseline(Set.of(), false), _ -> {});
    }

    @Test
    void aPatchIsNotBlamedForAnotherFailureOfTheSameFile() {
        TestResult old = TestResult.of("a.cex", Verdict.FAIL, "wrong tags").asKnown();
        TestResult added = TestResult.of("a.cex", Verdict.FAIL, "leaked pages");
        Bisection bisection = new Bisection(List.of(new Series.Patch("mm: leak", Overlay.NONE)), Bisection.Hint.NONE);
        Attribution attribution = new Attribution(context());
        attribution.register(
                added.name(),
                added.message(),
                new Attribution.CulpritQuery(
                        null, null, bisection, (test, culprit) -> test.withDetail(culprit.text())));

        KernelReport report =
                attribution.bisectAndExplain(new KernelSummary().report(List.of(old, added), context(), ""));

        assertThat(report.tests()).extracting(TestResult::detail).containsExactly("", "1/1 mm: leak");
    }
}
