package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.explain.ExhaustiveTraceSimplifier;
import dev.pagetwin.checker.model.explore.ExplorationResult;
import dev.pagetwin.checker.model.explore.ExplorationSettings;
import dev.pagetwin.checker.model.explore.PairModelSource;
import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.checker.model.report.ExploreReport;
import dev.pagetwin.checker.model.report.html.ExplorePage;
import dev.pagetwin.checker.model.report.html.Throughput;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.RunEvidence.Inapplicable;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Gaps;
import dev.pagetwin.spec.op.Op;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The command {@code explore}: compares a design with the specification in every reachable state of some presets. A
 * <em>preset</em> is a small, named machine configuration with a set of operations.
 *
 * <ol>
 *   <li>{@link ExhaustivePlan} turns each preset into an {@link ExplorationSettings}, which describes one search.
 *   <li>The searches run one after the other, on threads or on a cluster, up to the first failure. The result of a
 *       search is one <em>row</em> of the report.
 *   <li>A failure is written as a counterexample. Otherwise {@link ExhaustiveSummary} says what was and was not
 *       tested.
 * </ol>
 *
 * @param design the scheme for managing memory tags that is under test
 * @param compare what is compared after each step
 * @param wantedBug the seeded (deliberately planted) bug to look for, or null to look for any failure
 * @param presets the names of the presets. If the list is empty, the default is the preset of the wanted bug. If no bug
 *     is wanted either, the default is all presets that are small enough
 * @param specOnly whether to search the specification alone, without the design
 * @param symmetry whether to treat states as one if they differ only in the numbering of processes, pages or slots.
 *     Ignored if the design is not known to allow that
 * @param depth the maximum number of steps
 * @param maxStates the limit on states. Once a search has found more, it starts no further level of depth
 * @param tablePath the file to which the rows are written as a table, or null. If the command is interrupted and run
 *     again, it reuses the finished rows
 */
public record ExhaustiveCheck(
        Design design,
        Compare compare,
        @Nullable SeededBug wantedBug,
        List<String> presets,
        boolean specOnly,
        boolean symmetry,
        int depth,
        long maxStates,
        @Nullable Path tablePath) {
    /**
     * A check of every state of the presets, without limits. It uses symmetry only if the design declares that
     * numbering makes no difference to it.
     */
    public static ExhaustiveCheck ofAllStates(Design design, Compare compare, List<String> presets) {
        return new ExhaustiveCheck(
                design,
                compare,
                /* wantedBug= */ null,
                presets,
                /* specOnly= */ false,
                /* symmetry= */ design.declaresSymmetry(),
                /* depth= */ ExplorationSettings.NO_DEPTH_LIMIT,
                /* maxStates= */ Long.MAX_VALUE,
                /* tablePath= */ null);
    }

    /**
     * Searches up to the first failure.
     *
     * @param remote the cluster to search on, or null to use this machine's threads
     * @param engine describes the threads or the cluster, for the report
     * @param writer saves the counterexample of a failure
     * @throws BadInput if a preset is unknown, or the table cannot be written
     */
    public RunResult run(
            Explorer explorer,
            @Nullable ClusterAndDesignName remote,
            String engine,
            boolean verbose,
            FailureWriter writer,
            RunContext context) {
        return search(new ExhaustivePlan(this).searches(), explorer, remote, engine, verbose, writer, context)
                .result();
    }

    /**
     * The result of all searches.
     *
     * @param rulesForReview the advisory hardware rules that the design has broken. Breaking such a rule is no failure,
     *     but needs review
     */
    private record SearchOutcome(RunResult result, List<String> rulesForReview) {}

    /** Runs the searches, and builds the report from their results. */
    private SearchOutcome search(
            List<ExplorationSettings> searches,
            Explorer explorer,
            @Nullable ClusterAndDesignName remote,
            String engine,
            boolean verbose,
            FailureWriter writer,
            RunContext context) {
        Throughput throughput = new Throughput();
        // The reference design is pagetwin's own correct implementation. Unless it has a seeded bug, the report
        // requires that each operation which a preset enables has run at least once.
        boolean requiresEveryOperation = wantedBug == null && design == Designs.reference();
        TableFile tableFile = tablePath == null ? null : new TableFile(tablePath, design, requiresEveryOperation);
        Function<ExplorationSettings, ExplorationResult> searcher = settings -> {
            if (remote == null) {
                return explorer.explore(settings, context.stop(), context.progress(), throughput);
            }
            PairModelSource modelSource = new ExhaustivePlan(this).modelSource(settings, remote);
            return explorer.explore(settings, modelSource, remote.cluster(), context.progress(), throughput);
        };
        List<ExplorationResult> rows = searchEach(searches, searcher, tableFile, context);

        ExplorationResult lastRow = rows.get(rows.size() - 1);
        boolean failed = lastRow.failingSteps() != null;
        List<String> notSearched = failed ? List.of() : presetNamesFrom(rows.size(), searches);
        ExhaustiveSummary summary = new ExhaustiveSummary(this);
        List<String> notes = summary.notes(searches, rows, failed);
        List<String> tableNotes = List.of();
        if (tableFile != null) {
            tableFile.finish(notSearched, context.stop().shouldStop());
            tableNotes = tableFile.notes();
        }
        notes.addAll(tableNotes);

        Counterexample cex = counterexample(lastRow, wantedBug);
        String cexFileName = cex == null ? null : cex.id() + Counterexamples.EXTENSION;
        ExploreReport report = new ExploreReport(
                summary.heading() + ", " + engine,
                notes,
                requiresEveryOperation,
                rows,
                cex,
                cexFileName,
                notSearched,
                design.untestedParts());
        RunResult result = new RunResult(
                testResults(report, cex, writer, context),
                verbose ? report.verboseLines() : summary.briefLines(report, tableNotes),
                report.conclusion(),
                report.json(),
                verdictLine -> ExplorePage.of(report, FailureResults.linksToPage(cex), throughput)
                        .html(verdictLine));
        return new SearchOutcome(result, report.monitorsForReview());
    }

    /**
     * Runs the searches in their order, up to the first failure or an interrupt. A search is skipped if the table file
     * still has its row from an interrupted command.
     */
    private static List<ExplorationResult> searchEach(
            List<ExplorationSettings> searches,
            Function<ExplorationSettings, ExplorationResult> searcher,
            @Nullable TableFile tableFile,
            RunContext context) {
        List<ExplorationResult> rows = new ArrayList<>();
        for (ExplorationSettings settings : searches) {
            ExplorationResult row = tableFile == null ? null : tableFile.reuseSavedRow(settings);
            if (row == null) {
                row = searcher.apply(settings);
                if (tableFile != null) {
                    // The table also lists the presets that are still to be searched, in case the command is
                    // interrupted.
                    tableFile.add(row, presetNamesFrom(rows.size() + 1, searches));
                }
            }
            rows.add(row);
            if (row.failingSteps() != null || context.stop().shouldStop()) {
                break;
            }
        }
        return rows;
    }

    /** The results that decide the verdict. Writes the counterexample, if there is one. */
    private List<TestResult> testResults(
            ExploreReport report, @Nullable Counterexample cex, FailureWriter writer, RunContext context) {
        List<TestResult> tests = new ArrayList<>(DesignCoverage.withAdviceOnGaps(report.tests(), design));
        if (cex != null) {
            tests.add(writer.write(cex, design, /* notes= */ List.of()));
        }
        // The user's baseline file lists known failures, which do not fail the command. But the search has stopped at
        // the failure, and has not tested the states beyond it. So add an INCONCLUSIVE result (Gaps).
        boolean stoppedAtKnownFailure = tests.stream()
                .anyMatch(test -> test.isNewFailure() && context.baseline().accepts(test.signature()));
        if (stoppedAtKnownFailure) {
            tests.add(ModelVerdicts.judge(
                    new Gaps("search", "an exhaustive search cannot continue past a known failure")));
        }
        return tests;
    }

    /**
     * Runs the searches as one part of a JUnit suite that also has a random search. If the design has infinitely many
     * states, or its state cannot be copied, this part is skipped.
     *
     * <p>A design can declare {@code @Sometimes} conditions, which must be true in at least one tested state. Reaching
     * them may take other presets than these. So this method drops their result, and leaves them to the random search.
     */
    public RunResult runInJUnitSuite(FailureWriter writer, RunContext context) {
        List<ExplorationSettings> searches;
        try {
            // Save time by not checking the specification's own invariants. Some statistics are then missing, but a
            // JUnit test does not print them anyway.
            searches = new ExhaustivePlan(this)
                    .searches().stream()
                            .map(settings -> settings.withTrustInSpecification(true))
                            .toList();
        } catch (Unsupported limit) {
            // Report the design's untested parts, and why this search was skipped.
            List<TestResult> tests = new ArrayList<>(DesignCoverage.gapResults(design));
            tests.add(ModelVerdicts.judge(new Inapplicable("exhaustive search", String.valueOf(limit.getMessage()))));
            return new RunResult(tests, List.of());
        }
        Options options = Options.defaults();
        SearchOutcome outcome = search(
                searches,
                new Explorer(options),
                /* remote= */ null,
                Phrases.count(options.workers(), "thread"),
                /* verbose= */ false,
                writer,
                context);
        RunResult result = outcome.result();
        List<TestResult> tests = result.tests().stream()
                .filter(test -> !test.name().equals(ExploreReport.SOMETIMES_RESULT_NAME))
                .toList();
        // After a pass, keep the conclusion. Otherwise replace it by the counts of the results that were kept.
        List<String> parts = new ArrayList<>();
        parts.add(result.verdict() == Verdict.PASS ? result.conclusion() : new RunResult(tests, List.of()).counts());
        // A JUnit test prints only the conclusion, so the conclusion must also name the rules that need review.
        parts.addAll(DesignCoverage.reviewNotes(outcome.rulesForReview()));
        return new RunResult(tests, List.of(), String.join("; ", parts), /* json= */ null, /* html= */ null);
    }

    /** The names of the presets from the index {@code first} on. */
    private static List<String> presetNamesFrom(int first, List<ExplorationSettings> searches) {
        return searches.stream()
                .skip(first)
                .map(settings -> settings.preset().name())
                .toList();
    }

    /** The counterexample of the last search, or null if that search has passed or was of the specification alone. */
    private static @Nullable Counterexample counterexample(ExplorationResult last, @Nullable SeededBug wanted) {
        List<Op> failing = last.failingSteps();
        Design design = last.settings().design();
        if (failing == null || design == null) {
            return null;
        }
        // The failing steps are already a shortest run. They are only simplified and described.
        return ExhaustiveTraceSimplifier.toCounterexample(
                design, last.compareForReplay(), wanted, last.settings().preset(), failing);
    }
}
