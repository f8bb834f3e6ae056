package dev.pagetwin.checker.linux.run.tree;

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
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class ModelStageTest {
    private static final TestResult PASSED = TestResult.of("guest", Verdict.PASS, "");
    private static final TestResult FAILED = TestResult.of("model", Verdict.FAIL, "lost dirty bit");
    private static final List<String> CONTPTE = List.of("arch/arm64/mm/contpte.c");

    private record FakeModel(List<String> files, Supplier<TestResult> result) implements ModelCheck {
        @Override
        public List<String> affectedFiles(Path tree, Series series) {
            return files;
        }

        @Override
        public RunResult check(String file, Path tree, Series series, RunContext context) {
            return new RunResult(List.of(result.get()), List.of());
        }
    }

    private static RunResult report(List<String> files, Supplier<TestResult> ofModel) {
        RunContext context = new RunContext(
                Budget.DEFAULT,
                0,
                null,
                Path.of(""),
                /* html= */ false,
                (_, _, _) -> {},
                Stop.NEVER,
                Baseline.NONE,
                _ -> {});
        Series series = new Series("test", Overlay.NONE, List.of(), List.of());
        KernelSummary summary = new KernelSummary();
        List<TestResult> tests = new ArrayList<>(List.of(PASSED));
        tests.addAll(new ModelStage(new FakeModel(files, ofModel), summary).run(Path.of(""), series, context));
        return summary.report(tests, context, "no new failure").resultWithCompleteNotes();
    }

    private static RunResult reportOf(TestResult ofModel) {
        return report(CONTPTE, () -> ofModel);
    }

    @Test
    void onlyANewFailureFailsTheSeries() {
        assertThat(reportOf(FAILED).lastLine()).isEqualTo("FAIL: found 1 new failure: model: lost dirty bit");
        RunResult known = reportOf(FAILED.asKnown());
        assertThat(known.verdict()).isEqualTo(Verdict.PASS);
        assertThat(known.summary())
                .containsExactly("known     contpte.c in the model: lost dirty bit (the base fails too)");
    }

    @Test
    void anUnconfirmedFailureIsNoPass() {
        RunResult result = reportOf(TestResult.of(ModelCheck.UNCONFIRMED, Verdict.INCONCLUSIVE, "lost tags"));
        assertThat(result.lastLine()).startsWith("INCONCLUSIVE: ").contains("lost tags");
    }

    @Test
    void verdictNamesWhatDidNotRun() {
        RunResult result = report(CONTPTE, () -> {
            throw new Unsupported("found no clang");
        });
        assertThat(result.lastLine()).isEqualTo("PASS: no new failure; contpte.c did not run in the model");
        assertThat(result.summary()).containsExactly("model     contpte.c did not run: found no clang");
        assertThat(reportOf(TestResult.of("model", Verdict.INCONCLUSIVE, "never called"))
                        .lastLine())
                .isEqualTo("PASS: no new failure; contpte.c ran only partly in the model");
    }

    @Test
    void runsEachFileUpToTheFirstFailure() {
        List<String> files = List.of("mm/a.c", "mm/b.c");
        assertThat(report(files, () -> TestResult.of("model", Verdict.INCONCLUSIVE, "never called"))
                        .lastLine())
                .contains("a.c ran only partly", "b.c ran only partly");
        assertThat(report(files, () -> FAILED).summary())
                .containsExactly("model     b.c did not run: the series has failed already");
    }
}
