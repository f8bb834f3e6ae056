package dev.pagetwin.checker.linux.run;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.common.report.RunReport;
import dev.pagetwin.checker.common.result.Baseline;
import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Promise;
import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.ReplayEnd;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.report.CounterNotes;
import dev.pagetwin.checker.linux.report.CoverageNotes;
import dev.pagetwin.checker.linux.report.ExcusedFailureNotes;
import dev.pagetwin.checker.linux.report.GuestLimitNotes;
import dev.pagetwin.checker.linux.report.KernelCexPage;
import dev.pagetwin.checker.linux.report.KernelReport;
import dev.pagetwin.checker.linux.report.KernelSummary;
import dev.pagetwin.checker.linux.report.PatchReport;
import dev.pagetwin.checker.linux.report.Redaction;
import dev.pagetwin.checker.linux.report.ReplayNotes;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.search.CounterGroup;
import dev.pagetwin.checker.linux.search.FakeSearch;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.Statistics;
import dev.pagetwin.checker.linux.search.Strategy;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.linux.series.coverage.ChangedLine;
import dev.pagetwin.checker.linux.series.coverage.CoverageGate;
import dev.pagetwin.checker.linux.series.coverage.CoverageReport;
import dev.pagetwin.checker.linux.series.coverage.Gap;
import dev.pagetwin.checker.linux.series.coverage.HunkCoverage;
import dev.pagetwin.checker.linux.series.coverage.Reason;
import dev.pagetwin.checker.linux.series.patch.Culprit;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import dev.pagetwin.checker.linux.series.patch.Series;
import dev.pagetwin.checker.linux.triage.Bug;
import dev.pagetwin.checker.linux.triage.Judgement;
import dev.pagetwin.checker.linux.triage.cex.KernelCexText;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The progress and the summary that a kernel run prints. */
class KernelSummaryTest {
    private static final TestResult LOST = TestResult.of("a", Verdict.FAIL, "lost tags at call 5")
            .withSignature("lost tags with swapoff", "lost tags");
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
                false,
                Progress.NONE,
                Stop.NEVER,
                new Baseline(Set.of(known), false),
                _ -> {});
    }

    private static RunResult concluded(RunContext context, TestResult... tests) {
        return new KernelSummary()
                .report(List.of(tests), context, "all is well")
                .resultWithCompleteNotes();
    }

    @Test
    void theLastLineIsASentenceForEveryVerdict() {
        assertThat(concluded(context(), PASSED).lastLine()).isEqualTo("PASS: all is well");
        assertThat(concluded(context(), PASSED, UNTESTED).lastLine()).isEqualTo("INCONCLUSIVE: f() never ran");
        assertThat(concluded(context(), UNTESTED, LOST, LOST).lastLine())
                .isEqualTo("FAIL: found 1 new failure: lost tags");
        assertThat(concluded(context(LOST.signature()), LOST).lastLine())
                .isEqualTo("PASS: all is well; 1 accepted by --baseline");
    }

    @Test
    void untestedCodeIsExplainedUnlessSomethingFailed() {
        assertThat(new RunReport("check", concluded(context(), UNTESTED)).shortText(Colours.PLAIN))
                .contains("the last condition");
        assertThat(new RunReport("check", concluded(context(), UNTESTED, LOST)).shortText(Colours.PLAIN))
                .doesNotContain("the last condition");
    }

    @Test
    void theWorstComesFirstNothingIsCutAndTheFileHasAll() {
        KernelSummary summary = new KernelSummary();
        String path = "mm/" + "long/".repeat(20) + "a.c";
        summary.note(Topic.KERNEL, "Linux");
        summary.detailNote(Topic.BUILD, "3 files compiled");
        ReplayNotes.addReplayed(
                summary, List.of(new JobResult.Replayed("old.cex", ReplayEnd.NOT_APPLICABLE, "needs KSM", Code.NONE)));
        summary.note(Topic.SKIPPED, "a feature");
        for (int i = 0; i < 30; i++) {
            summary.note(Topic.UNTESTED, path + ":" + i + " in f()");
        }
        RunResult result = summary.report(List.of(UNTESTED), context(), "").writeFileAndSummarise(context(), false);
        Path file = out.resolve("pagetwin-report.txt");
        assertThat(String.join("\n", new RunReport("check", result).shortText(Colours.PLAIN)))
                .containsSubsequence(
                        "never ran",
                        path + ":4",
                        "in f()",
                        "and 25 more",
                        "a feature",
                        "cannot replay",
                        "Linux",
                        file.toString())
                .doesNotContain("compiled", "...");
        assertThat(file)
                .content()
                .startsWith(result.lastLine())
                .contains("the last condition", "3 files compiled", path + ":29", "(needs KSM): old.cex");
        assertThat(Json.of(result.json()).toString()).contains("3 files compiled", path + ":29");
    }

    @Test
    void aFailureAtBootIsWrittenAsAReport() {
        TestResult crash = TestResult.of("boot", Verdict.FAIL, "BUG in made_up").withDetail(" made_up+0x4 mm/a.c:3");
        TestResult told = new PatchReport(new Series("x.patch", Overlay.NONE, List.of(), List.of()), context())
                .explainBoot(crash, new Culprit(0, "1/2 first"));
        assertThat(out.resolve("boot.txt"))
                .content()
                .containsSubsequence("x.patch", "First failing patch: 1/2 first", "BUG in made_up", "mm/a.c:3");
        assertThat(told.detail()).endsWith("report: " + out.resolve("boot.txt"));
    }

    @Test
    void progressNeverGoesBackwardsAndUnmeasuredWorkHasNoPercentage() {
        List<Long> percents = new ArrayList<>();
        OverallProgress progress =
                new OverallProgress((_, done, total) -> percents.add(total == 0 ? null : 100 * done / total));
        progress.beginStage(0.5);
        progress.at("building", 1, 2);
        progress.at("building, with more to do than expected", 1, 4);
        progress.at("building", 4, 4);
        progress.at("booting", 0, 0);
        progress.beginStage(0.5);
        progress.at("searching", 0, 100);
        progress.at("searching", 120, 100);
        progress.beginStage(1);
        progress.at("searching", 100, 200);
        assertThat(percents).containsExactly(25L, 25L, 50L, null, 50L, 75L, 87L);
        OverallProgress.restartedFor(context().withProgress(progress), "again").at("searching", 0, 100);
        assertThat(percents).endsWith(0L);
    }

    @Test
    void anInterruptedRunDoesNotSayThatCodeNeverRan() {
        List<ChangedLine> lines =
                List.of(new ChangedLine("a.c", 1, "f", ChangedLine.Status.NEVER_RAN, Reason.NONE, true));
        HunkCoverage hunk = new HunkCoverage(
                new Series.FileChange("a.c", "f();\n", "", /* onDisk= */ "f();\n", List.of()),
                new Series.Hunk(1, 1, 0, 0),
                lines,
                true);
        CoverageReport coverage =
                new CoverageReport(List.of(hunk), List.of(new Gap(lines, true, null, List.of())), List.of());
        assertThat(covered(coverage, Stop.NEVER).lastLine())
                .isEqualTo("INCONCLUSIVE: the changed function f() never ran");
        assertThat(covered(coverage, () -> true).lastLine()).isEqualTo("INCONCLUSIVE: interrupted");
        assertThat(out.resolve("pagetwin-report.txt"))
                .content()
                .contains("0 of 1 changed line ran")
                .doesNotContain("f()");
    }

    private RunResult covered(CoverageReport coverage, Stop stop) {
        RunContext context =
                new RunContext(Budget.DEFAULT, 1, null, out, false, Progress.NONE, stop, Baseline.NONE, _ -> {});
        KernelSummary summary = new KernelSummary();
        return summary.report(
                        CoverageNotes.addCoverage(summary, List.of(PASSED), coverage, new CoverageGate(75), stop),
                        context,
                        "")
                .writeFileAndSummarise(context, false);
    }

    @Test
    void skippedCounterexamplesAreGroupedByReason() {
        KernelSummary summary = new KernelSummary();
        ReplayNotes.addReplayed(
                summary,
                List.of(
                        new JobResult.Replayed("x/a.cex", ReplayEnd.NOT_APPLICABLE, "step 1 (pin) races", Code.NONE),
                        new JobResult.Replayed("y/b.cex", ReplayEnd.NOT_APPLICABLE, "step 1 (pin) races", Code.NONE)));
        summary.report(List.of(PASSED), context(), "").writeFileAndSummarise(context(), false);
        assertThat(out.resolve("pagetwin-report.txt")).content().contains("SKIP 2 (step 1 (pin) races): a.cex, b.cex");
    }

    @Test
    void aBrokenPromiseIsNotListedAsPassed() {
        Promise promise = Promise.ALL.get(0);
        Statistics counts = new Statistics();
        assertThat(CounterNotes.statusOf(promise, counts)).isEqualTo("not checked");
        counts.add(CounterGroup.PROMISE, promise.name(), 9);
        assertThat(CounterNotes.statusOf(promise, counts)).isEqualTo("9 calls passed");
        counts.add(CounterGroup.BROKEN_PROMISE, promise.name(), 1);
        assertThat(CounterNotes.statusOf(promise, counts)).isEqualTo("failed");
    }

    @ParameterizedTest
    @CsvSource({"4096, false", "16384, true"})
    void saysThatLargerPagesHaveNoLargeSwapIn(int pageSize, boolean said) {
        KernelSummary summary = new KernelSummary();
        GuestLimitNotes.nameKernel(summary, new Capabilities("7.3", pageSize, Map.of(), true));

        assertThat(summary.report(List.of(), context(), "").notes().stream()
                        .anyMatch(note -> note.text().contains("swap-in of whole large folios")))
                .isEqualTo(said);
    }

    @Test
    void belowAFailureTheTerminalOnlyCountsWhatWasSkipped() {
        KernelSummary summary = new KernelSummary();
        summary.note(Topic.KERNEL, "Linux");
        summary.note(Topic.SKIPPED, "a feature");
        summary.detailNote(Topic.LEFT_OUT, "some races");
        summary.note(Topic.TESTED, "9 transitions");

        RunResult result = summary.report(List.of(LOST), context(), "").writeFileAndSummarise(context(), false);

        assertThat(String.join("\n", new RunReport("check", result).shortText(Colours.PLAIN)))
                .containsSubsequence("lost tags", "Linux", "2 notes on what was skipped")
                .doesNotContain("a feature", "9 transitions");
        assertThat(out.resolve("pagetwin-report.txt"))
                .content()
                .contains("lost tags at call 5", "a feature", "some races", "9 transitions");
    }

    private static FakeSearch searched(String patched, String base) {
        return FakeSearch.of(patched, base, CallType.MMAP).check(500, Strategy.DIRECTED);
    }

    private KernelReport reportOf(FakeSearch search) {
        assertThat(search.bugs()).isEmpty();
        KernelSummary summary = new KernelSummary();
        summary.addCounters(search.corpus.total().statistics());
        return summary.report(List.of(PASSED), context(), "all is well");
    }

    @Test
    void aRuleWithoutAHarmAsksForReviewAtTheLevelOfTheGuestCpu() {
        KernelReport report = reportOf(searched("unflushed-upgrade 2 on mmap", ""));
        assertThat(report.resultWithCompleteNotes().lastLine())
                .isEqualTo("PASS: all is well; BlockFlushedBeforeSet needs review");
        assertThat(report.notes())
                .anyMatch(note -> note.topic() == Topic.REVIEW && note.text().contains("RJQQTC"))
                .anyMatch(note -> note.text().contains("rules at BBM level 2"));
        assertThat(reportOf(searched("", "unflushed-upgrade on mmap"))
                        .resultWithCompleteNotes()
                        .lastLine())
                .isEqualTo("PASS: all is well");
    }

    @Test
    void eachReportOfABreachHasItsHarmAndSource() {
        Bug bug = searched("no-flush on mmap", "").bugs().get(0);
        KernelCex cex = new KernelCex("6.12", 4096, "pagetwin linux replay a.cex", bug.finding());
        List<String> listing = KernelCex.listing(bug.finding().program());
        String terminal = Redaction.result("a", bug, true, Redaction.Exposure.NONE, listing)
                .detail();
        String mail = String.join("\n", KernelCexText.lines(cex));
        assertThat(List.of(terminal, mail, KernelCexPage.html(cex)))
                .allSatisfy(text -> assertThat(text)
                        .contains("harm: an access to the page uses a stale", "source: flush_tlb_range()"));
        assertThat(cex.print()).doesNotContain("harm:");
    }

    @Test
    void theLastLineHasTheWholeTitle() {
        assertThat(concluded(context(), LOST.withSignature("a sleep with a lock held"))
                        .lastLine())
                .endsWith(": a sleep with a lock held");
    }

    @ParameterizedTest
    @CsvSource({"a patch, PASS, false", "a patch, INCONCLUSIVE, true", "'', PASS, true"})
    void onlyAPassingSeriesLeavesTheBackgroundToTheFile(String patch, Verdict verdict, boolean shown) {
        KernelSummary summary = new KernelSummary();
        summary.setPatchTitle(patch);
        GuestLimitNotes.reportMissingFeatures(summary, new Capabilities("7.3", 4096, Map.of(), false));
        ExcusedFailureNotes.reportKnownBugs(
                summary, List.of(excused(Judgement.Rule.SAME_ON_BASE), excused(Judgement.Rule.OTHER_SETTINGS)));
        RunResult result = summary.report(List.of(TestResult.of("a", verdict, "")), context(), "")
                .writeFileAndSummarise(context(), false);
        String terminal = String.join("\n", result.summary());
        assertThat(terminal).contains("other-settings");
        assertThat(terminal.contains("1 failure not blamed on the series")).isEqualTo(!patch.isEmpty());
        for (String background : List.of("same-on-base", "leaks of saved tags")) {
            assertThat(terminal.contains(background)).isEqualTo(shown);
            assertThat(out.resolve("pagetwin-report.txt")).content().contains(background);
            assertThat(Json.of(result.json()).toString()).contains(background);
        }
    }

    private static Bug excused(Judgement.Rule rule) {
        Finding loss = new Finding(Program.parse("setup; mmap"), Failure.of(Failure.Kind.LOST_TAGS, 1, "made up"));
        return new Bug(loss.signature(), new Judgement.Known(loss, rule), 1, false);
    }
}
