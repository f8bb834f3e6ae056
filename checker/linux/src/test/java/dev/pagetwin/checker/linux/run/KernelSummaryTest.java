package dev.pagetwin.checker.linux.run;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.export.RunReport;
import dev.pagetwin.checker.linux.patch.Overlay;
import dev.pagetwin.checker.linux.patch.Series;
import dev.pagetwin.checker.report.Colours;
import dev.pagetwin.checker.search.Progress;
import dev.pagetwin.checker.stop.Stop;
import dev.pagetwin.checker.target.Baseline;
import dev.pagetwin.checker.target.Budget;
import dev.pagetwin.checker.target.RunContext;
import dev.pagetwin.checker.target.RunResult;
import dev.pagetwin.checker.target.TestResult;
import dev.pagetwin.checker.target.Verdict;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the user reads during and after a run. */
class KernelSummaryTest {
    private static final TestResult LOST =
            TestResult.of("a", Verdict.FAIL, "lost tags at call 5").withSignature("lost tags with swapoff");
    private static final TestResult UNTESTED = TestResult.of("patch coverage", Verdict.INCONCLUSIVE, "f() never ran")
            .withDetail("the last condition");
    private static final TestResult PASSED = TestResult.of("search", Verdict.PASS, "");

    @TempDir
    Path out;

    private RunContext context(String... known) {
        return new RunContext(
                Budget.DEFAULT,
                1,
                null,
                out,
                Progress.NONE,
                Stop.NEVER,
                new Baseline(Set.of(known), false),
                line -> {});
    }

    private static RunResult concluded(RunContext context, TestResult... tests) {
        return context.baseline().apply(new KernelSummary(false).concluded(List.of(tests), context, "all is well"));
    }

    @Test
    void theLastLineIsASentenceForEveryVerdict() {
        assertThat(concluded(context(), PASSED).lastLine()).isEqualTo("PASS: all is well");
        assertThat(concluded(context(), PASSED, UNTESTED).lastLine()).isEqualTo("INCONCLUSIVE: f() never ran");
        assertThat(concluded(context(), UNTESTED, LOST, LOST).lastLine())
                .isEqualTo("FAIL: found 1 new failure: lost tags");
        assertThat(concluded(context(LOST.signature()), LOST).lastLine()).isEqualTo("PASS: all is well");
    }

    @Test
    void untestedCodeIsExplainedUnlessSomethingFailed() {
        assertThat(new RunReport("check", concluded(context(), UNTESTED)).summary(Colours.PLAIN))
                .contains("the last condition");
        assertThat(new RunReport("check", concluded(context(), UNTESTED, LOST)).summary(Colours.PLAIN))
                .doesNotContain("the last condition");
    }

    @Test
    void theSummaryHasTwelveLinesAndEveryRowButTheReportsHaveAll() {
        KernelSummary summary = new KernelSummary(false);
        summary.detail("build", "3 files compiled");
        for (int i = 0; i < 30; i++) {
            summary.line("note", "the mail number " + i + " was left out");
            summary.line("untested", "mm/a.c:" + i + " in f()");
        }
        summary.line("kernel", "Linux");
        summary.unshrunk(out);
        RunResult result = summary.concluded(List.of(PASSED), context(), "");
        assertThat(result.summary()).hasSize(12).contains("kernel    Linux");
        assertThat(String.join("\n", result.summary()))
                .containsSubsequence("note", "(--verbose)", "untested", "(--verbose)", out.toString())
                .doesNotContain("compiled");
        assertThat(result.json().toString()).contains("3 files compiled", "number 29", "mm/a.c:29");
    }

    @Test
    void aFailureAtBootIsWrittenAsAReport() {
        TestResult crash = TestResult.of("boot", Verdict.FAIL, "BUG in made_up").withDetail(" made_up+0x4 mm/a.c:3");
        TestResult told = new PatchReport(new Series("x.patch", Overlay.NONE, List.of(), List.of()), context())
                .explainBoot(crash, new PatchVerdict.Culprit(0, "1/2 first"));
        assertThat(out.resolve("boot.txt"))
                .content()
                .containsSubsequence("x.patch", "First failing patch: 1/2 first", "BUG in made_up", "mm/a.c:3");
        assertThat(told.detail()).endsWith("report: " + out.resolve("boot.txt"));
    }

    @Test
    void progressNeverGoesBackwards() {
        List<Long> percents = new ArrayList<>();
        OverallProgress progress = new OverallProgress((what, done, all) -> percents.add(100 * done / all));
        progress.stage(0.5);
        progress.at("building", 1, 2);
        progress.at("building, with more to do than expected", 1, 4);
        progress.at("building", 4, 4);
        progress.at("booting", 0, 0);
        progress.stage(0.5);
        progress.at("searching", 0, 100);
        progress.at("searching", 120, 100);
        progress.stage(1);
        progress.at("searching", 100, 200);
        assertThat(percents).containsExactly(25L, 25L, 50L, 50L, 50L, 75L, 87L);
    }
}
