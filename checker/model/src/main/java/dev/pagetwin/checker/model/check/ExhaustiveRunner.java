package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.explain.ExhaustiveTraceSimplifier;
import dev.pagetwin.checker.model.explore.ExplorationResult;
import dev.pagetwin.checker.model.explore.ExplorationSettings;
import dev.pagetwin.checker.model.explore.PairModelSource;
import dev.pagetwin.checker.model.report.CexOutput;
import dev.pagetwin.checker.model.report.ExploreReport;
import dev.pagetwin.checker.model.report.html.ExplorePage;
import dev.pagetwin.checker.model.report.html.Throughput;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Gaps;
import dev.pagetwin.spec.op.Op;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Runs an {@link ExhaustiveCheck}'s searches up to the first failure. Each gives one row of the report. */
final class ExhaustiveRunner {
    private final ExhaustiveCheck check;
    private final List<ExplorationSettings> searches;
    private final Explorer explorer;

    /** Null to use this machine's threads. */
    private final @Nullable ClusterAndDesignName remote;

    private final RunContext context;

    private final Throughput throughput = new Throughput();

    /** Required only of the reference design. */
    private final boolean requiresEveryOperation;

    /** Lets an interrupted command resume. Null without {@code --table}. */
    private final @Nullable TableFile tableFile;

    record Outcome(RunResult result, List<String> rulesForReview) {}

    ExhaustiveRunner(
            ExhaustiveCheck check,
            List<ExplorationSettings> searches,
            Explorer explorer,
            @Nullable ClusterAndDesignName remote,
            RunContext context) {
        this.check = check;
        this.searches = searches;
        this.explorer = explorer;
        this.remote = remote;
        this.context = context;
        this.requiresEveryOperation = check.wantedBug() == null && check.design() == Designs.reference();
        Path tablePath = check.tablePath();
        this.tableFile = tablePath == null ? null : new TableFile(tablePath, check.design(), requiresEveryOperation);
    }

    Outcome run(String engine, boolean verbose, FailureWriter writer) {
        List<ExplorationResult> rows = searchUpToFirstFailure();

        ExplorationResult lastRow = rows.getLast();
        boolean failed = lastRow.failingSteps() != null;
        List<String> notSearched = failed ? List.of() : presetNamesFrom(rows.size());
        ExhaustiveSummary summary = new ExhaustiveSummary(check);
        List<String> notes = summary.notes(searches, rows, failed);
        List<String> tableNotes = finishTable(notSearched);
        notes.addAll(tableNotes);

        Counterexample cex = counterexample(lastRow);
        String cexFileName = cex == null ? null : Directories.name(CexOutput.fileIn(context.out(), cex));
        ExploreReport report = new ExploreReport(
                summary.heading() + ", " + engine,
                notes,
                requiresEveryOperation,
                rows,
                cex,
                cexFileName,
                notSearched,
                untestedParts(rows));
        RunResult result = new RunResult(
                testResults(report, cex, writer),
                verbose ? report.verboseLines() : summary.briefLines(report, tableNotes),
                report.conclusion(),
                report.json(),
                verdictLine -> ExplorePage.of(report, FailureResults.linksToPage(cex), throughput)
                        .html(verdictLine));
        return new Outcome(result, report.monitorsForReview());
    }

    private List<String> untestedParts(List<ExplorationResult> rows) {
        if (rows.getLast().failingSteps() != null) {
            return List.of();
        }
        List<String> untested = check.design().scope().untestedParts();
        if (untested.isEmpty() && rows.stream().anyMatch(ExplorationResult::hasLeftovers)) {
            // A worker or an earlier process has seen it.
            return List.of("a field is not as at boot once all pages are freed; pagetwin check names it");
        }
        return untested;
    }

    private List<ExplorationResult> searchUpToFirstFailure() {
        List<ExplorationResult> rows = new ArrayList<>();
        for (int i = 0; i < searches.size(); i++) {
            ExplorationResult row = reuseOrSearch(i);
            rows.add(row);
            if (row.failingSteps() != null || context.stop().shouldStop()) {
                break;
            }
        }
        return rows;
    }

    private ExplorationResult reuseOrSearch(int index) {
        ExplorationSettings settings = searches.get(index);
        TableFile table = tableFile;
        if (table == null) {
            return search(settings);
        }
        ExplorationResult savedRow = table.reuseSavedRow(settings);
        if (savedRow != null) {
            return savedRow;
        }
        ExplorationResult row = search(settings);
        table.add(row, /* presetsNotSearched= */ presetNamesFrom(index + 1));
        return row;
    }

    private ExplorationResult search(ExplorationSettings settings) {
        ClusterAndDesignName target = remote;
        if (target == null) {
            return explorer.explore(settings, context.stop(), context.progress(), throughput);
        }
        PairModelSource modelSource = new ExhaustivePlan(check).modelSource(settings, target);
        return explorer.explore(settings, modelSource, target.cluster(), context.progress(), throughput);
    }

    private List<String> presetNamesFrom(int first) {
        return searches.stream()
                .skip(first)
                .map(settings -> settings.preset().name())
                .toList();
    }

    private List<String> finishTable(List<String> notSearched) {
        TableFile table = tableFile;
        if (table == null) {
            return List.of();
        }
        table.finish(notSearched, /* interrupted= */ context.stop().shouldStop());
        return table.notes();
    }

    /** The counterexample of the last search, or null if that search has passed or was of the specification alone. */
    private @Nullable Counterexample counterexample(ExplorationResult last) {
        List<Op> failing = last.failingSteps();
        Design design = last.settings().design();
        if (failing == null || design == null) {
            return null;
        }
        // The failing steps are already a shortest run. They are only simplified and described.
        return ExhaustiveTraceSimplifier.toCounterexample(
                design,
                last.compareForReplay(),
                check.wantedBug(),
                last.settings().preset(),
                failing);
    }

    private List<TestResult> testResults(ExploreReport report, @Nullable Counterexample cex, FailureWriter writer) {
        Design design = check.design();
        List<TestResult> tests = new ArrayList<>(DesignCoverage.withAdviceOnGaps(report.tests(), design));
        if (cex != null) {
            tests.add(writer.write(cex, design, /* notes= */ List.of()));
        }
        // A known failure does not fail the command, but the search has not tested the states beyond it.
        boolean stoppedAtKnownFailure = tests.stream().anyMatch(this::isFailureInBaseline);
        if (stoppedAtKnownFailure) {
            tests.add(ModelVerdicts.judge(
                    new Gaps("search", "an exhaustive search cannot continue past a known failure")));
        }
        return tests;
    }

    private boolean isFailureInBaseline(TestResult test) {
        // The baseline has not been applied to these results yet, so every failure is still marked as new.
        return test.isNewFailure() && context.baseline().accepts(test.signature());
    }
}
