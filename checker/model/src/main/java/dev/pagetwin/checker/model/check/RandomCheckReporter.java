package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.coverage.Coverage;
import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.random.RunSchedule;
import dev.pagetwin.checker.model.random.ScheduleProgress;
import dev.pagetwin.checker.model.random.SeededBugRun;
import dev.pagetwin.checker.model.report.CheckJson;
import dev.pagetwin.checker.model.report.CheckReport;
import dev.pagetwin.checker.model.report.CheckText;
import dev.pagetwin.checker.model.report.CoreReport;
import dev.pagetwin.checker.model.report.OptimisedCodeReport;
import dev.pagetwin.checker.model.report.ReplaySummary;
import dev.pagetwin.checker.model.report.ScopeSummary;
import dev.pagetwin.checker.model.report.ScopeSummary.Heading;
import dev.pagetwin.checker.model.report.html.CheckPage;
import dev.pagetwin.checker.model.report.html.Throughput;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.RunEvidence.KnownFailure;
import dev.pagetwin.spec.preset.Preset;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntSupplier;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Turns the findings of a {@link RandomCheck} into its tests, summary, JSON and HTML page. */
record RandomCheckReporter(
        Design design,
        boolean checksChosenDesign,
        RandomCheck.Settings settings,
        List<Preset> selectedPresets,
        RunContext context,
        long startNanos) {
    /** {@code suiteSummary} is null if the suite was skipped, and {@code failure} if there is no new one. */
    record Findings(
            CexFileReplayer replayer,
            RunSchedule schedule,
            RandomSearch search,
            BudgetedSearch budgeted,
            Set<String> knownFailures,
            @Nullable String suiteSummary,
            CoreReport core,
            OptimisedCodeReport optimised,
            @Nullable ShrunkFailure failure) {}

    RunResult result(Findings findings, IntSupplier linesOfCaller) {
        List<TestResult> tests = testsOfStages(findings);
        ScheduleProgress progress =
                findings.schedule().progressAfter(findings.search().runs());
        CheckReport report = buildReport(findings, progress);
        String conclusion = report.conclusion() + findings.replayer().describeUnrunCounts();
        List<String> summaryLines = settings.verbose()
                ? verboseLines(report)
                : briefLines(report, conclusion, progress.describeOmissions(), linesOfCaller);
        tests.addAll(DesignCoverage.withAdviceOnGaps(report.tests(), design, context));

        boolean hasFailures =
                report.hasFailed() || tests.stream().anyMatch(test -> test.isNewFailure() || test.isKnownFailure());
        Throughput throughput = findings.budgeted().throughput();
        boolean hasUndecidedFile = tests.stream().noneMatch(TestResult::isNewFailure)
                && findings.replayer().tests().stream().anyMatch(TestResult::isInconclusive);
        return new RunResult(
                tests,
                summaryLines,
                // The report's conclusion does not mention known failures. An empty conclusion makes the last line
                // count the tests instead, including the known failures.
                tests.stream().anyMatch(TestResult::isKnownFailure) || hasUndecidedFile ? "" : conclusion,
                CheckJson.of(report),
                CheckPage.of(report, hasFailures, throughput));
    }

    private static List<TestResult> testsOfStages(Findings findings) {
        List<TestResult> tests = new ArrayList<>(findings.replayer().tests());
        ShrunkFailure failure = findings.failure();
        if (failure != null) {
            tests.add(0, failure.testResult());
            // If the reference is broken, many seeded bugs no longer fail as recorded, and would bury the real failure.
            // The last line of the output still counts them.
            tests.removeAll(findings.replayer().notReproduced());
        }
        tests.addAll(0, findings.optimised().managerFailures());
        for (String signature : findings.knownFailures()) {
            tests.add(ModelVerdicts.judge(new KnownFailure("random test", signature)));
        }
        return tests;
    }

    private CheckReport buildReport(Findings findings, ScheduleProgress progress) {
        RandomSearch search = findings.search();
        ShrunkFailure failure = findings.failure();
        ReplaySummary fileCounts = findings.replayer().summary();
        List<String> untested = design.scope().untestedParts();
        return new CheckReport(
                design.name(),
                context.seed(),
                findings.budgeted().describeBudget(),
                failure == null ? findings.budgeted().budgetNeeded() : null,
                checksChosenDesign ? withBugRuns(fileCounts, findings.schedule(), search) : fileCounts,
                progress.describeStressRuns(),
                progress.describeExhaustiveRuns(),
                findings.suiteSummary(),
                findings.core(),
                findings.optimised(),
                notes(findings.budgeted().extraSteps(), search.coverage(), /* failed= */ failure != null),
                search.rows(),
                search.coverage(),
                failure == null ? null : failure.forReport(),
                System.nanoTime() - startNanos,
                /* interrupted= */ context.stop().shouldStop(),
                untested,
                design.scope().hasLeftovers());
    }

    /** The random search begins by replaying the seeded bugs that apply. Count those too. */
    private ReplaySummary withBugRuns(ReplaySummary files, RunSchedule schedule, RandomSearch search) {
        // The replays come first in the schedule, and a short search may not get through all of them.
        int replayed = (int) Math.min(search.runs(), schedule.replayCount());
        int passed = replayed - search.failedReplays();

        Map<String, Integer> skips = new LinkedHashMap<>(files.skippedByReason());
        for (SeededBugRun bugRun : SeededBugRun.committed()) {
            String reason = design.skipReason(bugRun.preset().bounds());
            if (reason != null) {
                skips.merge(reason, 1, Integer::sum);
            }
        }
        return new ReplaySummary(
                files.filesReplayed() + replayed,
                files.filesAsExpected() + passed,
                files.unexpectedResults(),
                files.caughtByBugId(),
                /* ranOnChosenDesign= */ true,
                skips);
    }

    // ---- what has and has not been tested

    private static List<String> verboseLines(CheckReport report) {
        List<String> lines = new ArrayList<>(CheckText.details(report));
        lines.addAll(CheckText.scope(report).lines());
        return lines;
    }

    private List<String> briefLines(
            CheckReport report, String conclusion, List<String> leftOut, IntSupplier linesOfCaller) {
        ScopeSummary scope = CheckText.scope(report);
        if (report.hasFailed()) {
            return scope.lines();
        }
        Set<String> skipReasons = new TreeSet<>(DesignPresets.skipReasons(selectedPresets, design));
        // Add the reasons why files were skipped. The self-test's summary already says that no kernel was tested.
        report.replayed().skippedByReason().keySet().stream()
                .filter(reason -> checksChosenDesign || !reason.endsWith("pagetwin linux replay"))
                .forEach(skipReasons::add);
        scope.add(Heading.REVIEW, DesignCoverage.reviewNotes(report.coverage().monitorsForReview()))
                .add(Heading.NOTE, notesOnOtherChoices(report.coverage()))
                .add(Heading.NOT_TESTED, design.scope().minorUntestedParts())
                .add(Heading.NOT_TESTED, leftOut)
                .add(Heading.NOT_TESTED, DesignCoverage.skippedRunsLine(skipReasons))
                .add(Heading.COVERAGE, design.probe().coverageNotes());
        // The summary must stay short. Besides the verdict, leave room for one other line and for the caller's lines.
        int otherLines = 1 + linesOfCaller.getAsInt();
        return scope.linesAboveVerdict(conclusion, otherLines, "--verbose");
    }

    private List<String> notes(long extraSteps, Coverage coverage, boolean failed) {
        List<String> notes = new ArrayList<>();
        if (extraSteps > 0) {
            notes.add(String.format(
                    Locale.ROOT, "ran %,d steps past the budget because coverage was incomplete", extraSteps));
        }
        notes.addAll(DesignPresets.notes(selectedPresets, design));
        notes.addAll(coverage.reviewNotes());
        if (!failed) {
            notes.addAll(notesOnOtherChoices(coverage));
        }
        notes.addAll(DesignCoverage.notes(design, failed));
        if (!failed) {
            notes.addAll(design.probe().coverageNotes());
        }
        return notes;
    }

    private static List<String> notesOnOtherChoices(Coverage coverage) {
        List<String> differing = coverage.operationsUnlikeReference();
        return differing.isEmpty()
                ? List.of()
                : List.of(DesignCoverage.noteOnOtherChoices(Phrases.first(3, differing)));
    }
}
