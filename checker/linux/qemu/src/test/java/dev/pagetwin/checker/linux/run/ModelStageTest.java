package dev.pagetwin.checker.linux.run;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.Baseline;
import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.linux.report.KernelSummary;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ModelStageTest {
    private static final TestResult PASSED = TestResult.of("guest", Verdict.PASS, "");
    private static final TestResult FAILED = TestResult.of("model", Verdict.FAIL, "lost dirty bit");
    private static final ModelCheck UNEXPECTED = (tree, series, context) -> {
        throw new AssertionError("the model ran");
    };

    private static RunResult report(String changed, TestResult ofGuest, ModelCheck model) {
        RunContext context = new RunContext(
                Budget.DEFAULT,
                0,
                null,
                Path.of(""),
                /* html= */ false,
                (activity, done, total) -> {},
                Stop.NEVER,
                Baseline.NONE,
                error -> {});
        Series series = new Series(
                "test", Overlay.NONE, List.of(), List.of(new Series.FileChange(changed, "a", "b", List.of())));
        KernelSummary summary = new KernelSummary();
        List<TestResult> tests = new ArrayList<>(List.of(ofGuest));
        tests.addAll(new ModelStage(model, summary).run(Path.of(""), series, tests, context));
        return summary.report(tests, context, "no new failure").listed();
    }

    private static RunResult reportOf(TestResult ofModel) {
        return report(ModelCheck.FILE, PASSED, (tree, series, context) -> new RunResult(List.of(ofModel), List.of()));
    }

    @Test
    void onlyANewFailureFailsTheSeries() {
        assertThat(reportOf(FAILED).lastLine()).isEqualTo("FAIL: found 1 new failure: model: lost dirty bit");
        RunResult known = reportOf(FAILED.asKnown());
        assertThat(known.verdict()).isEqualTo(Verdict.PASS);
        assertThat(known.summary()).containsExactly("known     model: lost dirty bit (the base fails too)");
    }

    @Test
    void verdictNamesWhatDidNotRun() {
        RunResult result = report(ModelCheck.FILE, PASSED, (tree, series, context) -> {
            throw new Unsupported("found no clang");
        });
        assertThat(result.lastLine()).isEqualTo("PASS: no new failure; contpte.c did not run in the model");
        assertThat(result.summary()).containsExactly("model     contpte.c did not run: found no clang");
        assertThat(reportOf(TestResult.of("model", Verdict.INCONCLUSIVE, "never called"))
                        .lastLine())
                .isEqualTo("PASS: no new failure; contpte.c ran only partly in the model");
    }

    @Test
    void leavesOutOtherFilesAndFailedSeries() {
        assertThat(report("mm/memory.c", PASSED, UNEXPECTED).summary()).isEmpty();
        assertThat(report(ModelCheck.FILE, FAILED, UNEXPECTED).summary()).anyMatch(line -> line.startsWith("skipped"));
    }
}
