package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.explain.ExhaustiveTraceSimplifier;
import dev.pagetwin.checker.model.explore.ExplorationResult;
import dev.pagetwin.checker.model.explore.ExplorationSettings;
import dev.pagetwin.checker.model.explore.PairModelSource;
import dev.pagetwin.checker.model.report.CexOutput;
import dev.pagetwin.checker.model.report.ExploreReport;
import dev.pagetwin.checker.model.report.ScopeSummary;
import dev.pagetwin.checker.model.report.ScopeSummary.Heading;
import dev.pagetwin.checker.model.report.html.ExplorePage;
import dev.pagetwin.checker.model.report.html.Throughput;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Gaps;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Widening;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.ToIntFunction;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Runs an {@link ExhaustiveCheck}'s searches up to the first failure. Each gives one row of the report. */
final class ExhaustiveRunner {
    private final ExhaustiveCheck check;
    private final Design design;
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
        this.design = check.design();
        this.searches = searches;
        this.explorer = explorer;
        this.remote = remote;
        this.context = context;
        this.requiresEveryOperation = check.wantedBug() == null && design == Designs.reference();
        Path tablePath = check.tablePath();
        this.tableFile = tablePath == null ? null : new TableFile(tablePath, design, requiresEveryOperation);
    }

    Outcome run(String engine, boolean verbose, FailureWriter writer) {
        List<ExplorationResult> rows = searchUpToFirstFailure();

        ExplorationResult lastRow = rows.getLast();
        boolean failed = lastRow.failingSteps() != null;
        List<String> notSearched = failed ? List.of() : presetNamesFrom(rows.size());
        List<String> notes = notes(rows, failed);
        List<String> tableNotes = finishTable(notSearched);
        notes.addAll(tableNotes);

        Counterexample cex = counterexample(lastRow);
        String cexFileName = cex == null ? null : Directories.name(CexOutput.fileIn(context.out(), cex));
        ExploreReport report = new ExploreReport(
                heading() + ", " + engine,
                notes,
                requiresEveryOperation,
                rows,
                cex,
                cexFileName,
                notSearched,
                untestedParts(rows));
        RunResult result = new RunResult(
                testResults(report, cex, writer),
                verbose ? report.verboseLines() : briefLines(report, tableNotes),
                report.conclusion(),
                report.json(),
                ExplorePage.of(report, throughput));
        return new Outcome(result, report.monitorsForReview());
    }

    private List<String> untestedParts(List<ExplorationResult> rows) {
        if (rows.getLast().failingSteps() != null) {
            return List.of();
        }
        List<String> untested = design.scope().untestedParts();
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
        PairModelSource modelSource = check.modelSource(settings, target);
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
        Design searched = last.settings().design();
        if (failing == null || searched == null) {
            return null;
        }
        // The failing steps are already a shortest run. They are only simplified and described.
        return ExhaustiveTraceSimplifier.toCounterexample(
                searched,
                last.compareForReplay(),
                check.wantedBug(),
                last.settings().preset(),
                failing);
    }

    private List<TestResult> testResults(ExploreReport report, @Nullable Counterexample cex, FailureWriter writer) {
        List<TestResult> tests = new ArrayList<>(DesignCoverage.withAdviceOnGaps(report.tests(), design, context));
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

    // ---- what has been tested

    private String heading() {
        String symmetry = ", symmetry " + (check.usesSymmetry() ? "on" : "off");
        if (check.specOnly()) {
            return "the specification alone" + symmetry;
        }
        SeededBug wanted = check.wantedBug();
        String bug = wanted == null ? "" : " with bug " + wanted.id();
        return "design " + design.name() + bug + symmetry;
    }

    private List<String> briefLines(ExploreReport report, List<String> tableNotes) {
        List<ExplorationResult> rows = report.searches();
        ScopeSummary scope = new ScopeSummary(describeTested(rows));
        if (rows.stream().anyMatch(row -> row.failingSteps() != null)) {
            List<String> lines = new ArrayList<>(scope.lines());
            // A failure of the specification alone has no counterexample file, so its steps are printed here.
            lines.addAll(report.traceOfSpecification());
            return lines;
        }
        scope.add(Heading.REVIEW, DesignCoverage.reviewNotes(report.monitorsForReview()))
                .add(Heading.NOTE, notesOnOtherChoices(rows))
                .add(Heading.NOTE, tableNotes)
                .add(Heading.NOT_TESTED, design.scope().partsLeftOutOfExhaustiveSearch())
                // This command runs a model, and never Linux's own code.
                .add(Heading.NOT_TESTED, ScopeSummary.LINUX_ITSELF_NOT_TESTED)
                .add(Heading.NOT_TESTED, "larger machines, and other combinations of features")
                .add(Heading.NOT_TESTED, design.scope().minorUntestedParts())
                .add(
                        Heading.NOT_TESTED,
                        DesignCoverage.skippedRunsLine(DesignPresets.skipReasons(check.selectedPresets(), design)));
        if (!report.coverage().operationsNeverRun().isEmpty()) {
            scope.add(
                    Heading.NOT_TESTED,
                    "operations that never ran: "
                            + Phrases.first(3, report.coverage().operationsNeverRun()));
        }
        // The output has a limit on its lines. Leave room for the verdict and one other line.
        return scope.linesAboveVerdict(report.conclusion(), /* otherLines= */ 1, "--verbose");
    }

    private String describeTested(List<ExplorationResult> rows) {
        List<Preset> searched =
                rows.stream().map(row -> row.settings().preset()).toList();
        SeededBug wanted = check.wantedBug();
        String subject = wanted == null ? ScopeSummary.describeDesign(design) : "the seeded bug " + wanted.id();
        boolean complete = rows.stream().allMatch(row -> row.isExhausted() && row.failingSteps() == null);
        int processes = largest(searched, Bounds::mms);
        String tested = check.specOnly() ? "the specification alone" : subject + " against the specification";
        String where = (complete ? "in every state of " : "in some states of ")
                + Phrases.first(2, searched.stream().map(Preset::name).toList());
        String sizes = (processes == 1 ? "1 process" : processes + " processes") + ", "
                + Phrases.count(largest(searched, Bounds::pages), "page") + " and "
                + Phrases.count(largest(searched, Bounds::slots), "swap slot");
        return tested + ", " + where + ", with up to " + sizes + describeSituationsReached(rows);
    }

    private static String describeSituationsReached(List<ExplorationResult> rows) {
        Set<String> goals = new TreeSet<>();
        for (ExplorationResult row : rows) {
            Widening widening = row.settings().preset().widening();
            if (widening != null && row.statesMeetingWideningGoal() > 0) {
                goals.add(widening.goal());
            }
        }
        boolean hasBulkCalls = rows.stream()
                .anyMatch(row -> row.settings().design() != null
                        && row.settings().preset().triesBulkCalls());
        return (goals.isEmpty() ? "" : "; it reached " + String.join(", and ", goals))
                + (hasBulkCalls ? "; in the family bulk, also each bulk call on each range" : "");
    }

    private static int largest(List<Preset> searched, ToIntFunction<Bounds> size) {
        return searched.stream().map(Preset::bounds).mapToInt(size).max().orElse(0);
    }

    private List<String> notes(List<ExplorationResult> rows, boolean failed) {
        List<String> notes = new ArrayList<>(symmetryNotes());
        notes.addAll(DesignPresets.notes(check.selectedPresets(), design));
        notes.addAll(notesOnOtherChoices(rows));
        notes.addAll(DesignCoverage.notes(design, failed));
        notes.addAll(DesignCoverage.notesOnExhaustiveSearch(design));
        return notes;
    }

    private static List<String> notesOnOtherChoices(List<ExplorationResult> rows) {
        long differing =
                rows.stream().mapToLong(ExplorationResult::stepsWithOtherChoice).sum();
        return differing == 0
                ? List.of()
                : List.of(DesignCoverage.noteOnOtherChoices(Phrases.count(differing, "transition")));
    }

    private List<String> symmetryNotes() {
        if (check.symmetry() && !check.usesSymmetry()) {
            return List.of("symmetry is off: " + design.origin().whySymmetryIsOff());
        }
        List<String> withoutSymmetry = searches.stream()
                .filter(settings -> check.usesSymmetry() && !settings.symmetry())
                .map(settings -> settings.preset().name())
                .toList();
        return withoutSymmetry.isEmpty()
                ? List.of()
                : List.of("symmetry is off where the numbers of frames matter: " + Phrases.first(3, withoutSymmetry));
    }
}
