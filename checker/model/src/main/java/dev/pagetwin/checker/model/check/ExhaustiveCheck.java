package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.explore.ExplorationSettings;
import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.checker.model.report.ExploreReport;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.RunEvidence.Inapplicable;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The command {@code explore}: compares a design with the specification in every reachable state of some presets. A
 * <em>preset</em> is a small, named machine configuration with a set of operations.
 *
 * <p>This record holds the command's options. {@link ExhaustivePlan} turns them into searches of one preset each, and
 * {@link ExhaustiveRunner} runs those searches and reports on them.
 *
 * @param design the scheme for managing memory tags that is under test
 * @param compare what is compared after each step
 * @param wantedBug the seeded (deliberately planted) bug to look for, or null to look for any failure
 * @param presets the names of the presets. If the list is empty, the default is the preset of the wanted bug. If no bug
 *     is wanted either, the default is {@code Presets.exhaustible()}
 * @param specOnly whether to search the specification alone, without the design
 * @param symmetry whether to treat states as one if they differ only in the numbering of processes, pages or slots.
 *     Ignored in the search of a design that is not known to allow that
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
        List<ExplorationSettings> searches = new ExhaustivePlan(this).searches();
        return new ExhaustiveRunner(this, searches, explorer, remote, context)
                .run(engine, verbose, writer)
                .result();
    }

    /**
     * Runs the searches as one part of a JUnit suite that also has a random search. If the design has infinitely many
     * states, or its state cannot be copied, this part is skipped.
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
            return skippedResult(String.valueOf(limit.getMessage()));
        }
        Options options = Options.defaults();
        ExhaustiveRunner runner =
                new ExhaustiveRunner(this, searches, new Explorer(options), /* remote= */ null, context);
        return resultForJUnit(runner.run(Phrases.count(options.workers(), "thread"), /* verbose= */ false, writer));
    }

    /** Reports the design's untested parts, and why the searches were skipped. */
    private RunResult skippedResult(String reason) {
        List<TestResult> tests = new ArrayList<>(DesignCoverage.resultsForUntestedParts(design));
        tests.add(ModelVerdicts.judge(new Inapplicable("exhaustive search", reason)));
        return new RunResult(tests, /* summary= */ List.of());
    }

    /**
     * Drops the test of the design's {@code @Sometimes} conditions, which must each be true in at least one tested
     * state. Reaching them may take other presets than these, so they are left to the suite's random search.
     */
    private static RunResult resultForJUnit(ExhaustiveRunner.Outcome outcome) {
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
}
