package dev.pagetwin.checker.litmus.check;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.litmus.CaseRuns;
import dev.pagetwin.checker.litmus.Column;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.OutcomeTable;
import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.litmus.run.CaseResult;
import dev.pagetwin.checker.litmus.run.ModelLimit;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.op.catalog.Ops;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The runs of a litmus test on one design, as a {@link Column} of the table that shows the test's outcomes. A design is
 * a Java implementation that runs on pagetwin's model, as opposed to a real kernel.
 *
 * <p>A <em>case</em> is one concrete program of the test, and has one <em>run</em> for each path that Linux could take.
 * The <em>outcome</em> of a run consists of <em>facts</em>, named values such as {@code tag=5}.
 */
public final class DesignColumn implements Column {
    /**
     * The page size in bytes that is assumed on the model. A test can give a size as {@code cont}, the number of pages
     * in a contpte block, or as {@code pmd}, the number of pages in a PMD. Both numbers depend on the page size.
     */
    public static final int PAGE_SIZE = 4096;

    /** All runs of all cases. */
    private final DesignResults results;

    /** The runs that the table shows. A test's {@code assume} lines can leave some out. */
    private final RunsInTable runsInTable;

    /** Tells whether the user has interrupted the command. */
    private final Stop stop;

    private DesignColumn(DesignResults results, Stop stop) {
        this.results = results;
        this.runsInTable = RunsInTable.of(results);
        this.stop = stop;
    }

    /** Runs every case of a test, and fills the column. */
    public static DesignColumn run(Litmus test, Design design, Compare compare, Progress progress, Stop stop) {
        return new DesignColumn(DesignResults.run(test, design, compare, progress, stop), stop);
    }

    /**
     * Returns the outcomes that the model allows for a case on a Linux release such as {@code 6.12}. The test's
     * {@code assume} lines are ignored. If some runs are missing or have failed, the outcomes are not known, and the
     * list is empty.
     */
    public List<RunOutcome> allowedOutcomes(Litmus.Case testCase, String release) {
        List<RunOutcome> allowed = new ArrayList<>();
        boolean hasResult = results.resultsByCase().containsKey(testCase.key());
        if (!hasResult || !isComplete(testCase)) {
            return allowed;
        }
        results.resultOf(testCase).outcomes().forEach((outcome, runs) -> {
            if (mayOccurOn(release, runs)) {
                allowed.add(asInTable(testCase, outcome));
            }
        });
        return allowed;
    }

    /** Whether a release may have the outcome of these runs. */
    private boolean mayOccurOn(String release, CaseResult.Runs runs) {
        if (!releases().contains(release)) {
            return true; // a release that the model does not know may behave like each of those that it knows
        }
        return occursOnAllReleases(runs) || runs.release().equals(release);
    }

    /**
     * An outcome as the table shows it. A case may have extra calls, inserted at the test's {@code any} line. The table
     * leaves their facts out, and numbers the other calls as the test's file does.
     */
    private static RunOutcome asInTable(Litmus.Case testCase, RunOutcome outcome) {
        return testCase.anyChoice().renumberedAsInFile(outcome);
    }

    /** Whether all releases have the outcome of these runs. Otherwise {@code runs.release()} names the only release. */
    private static boolean occursOnAllReleases(CaseResult.Runs runs) {
        return runs.release().isEmpty();
    }

    @Override
    public List<String> releases() {
        return CaseResult.RELEASES;
    }

    /**
     * Says why the table shows a fact, such as {@code tag}, as unknown in these cases. Each reason is a
     * {@link ModelLimit}: a known difference between the model and Linux that a run has met.
     */
    @Override
    public List<String> modelLimitsHiding(String fact, List<Litmus.Case> cases) {
        List<String> descriptions = new ArrayList<>();
        results.factsHiddenByLimits(cases).forEach((limit, hiddenFacts) -> {
            if (hiddenFacts.contains(fact)) {
                descriptions.add(limit.difference());
            }
        });
        return descriptions;
    }

    /** The model limits that make at least one fact unknown in some case of the test. */
    public Set<ModelLimit> limitsHidingFacts() {
        return results.factsHiddenByLimits(test().cases()).keySet();
    }

    @Override
    public CaseRuns runsOf(Litmus.Case testCase) {
        return runsInTable.runsOf(testCase);
    }

    @Override
    public boolean isComplete(Litmus.Case testCase) {
        return !runsOf(testCase).isIncomplete() && !stop.shouldStop();
    }

    /**
     * Tells how this outcome comes about, by naming the steps of its shortest run. Returns an empty string if all runs
     * of the case have the same outcome, since then there is nothing to tell apart.
     */
    @Override
    public String describeRun(Litmus.Case testCase, RunOutcome outcome) {
        if (results.resultOf(testCase).outcomes().size() == 1) {
            return "";
        }
        return results.resultOf(testCase).outcomes().entrySet().stream()
                .filter(entry -> asInTable(testCase, entry.getKey()).equals(outcome))
                .map(Map.Entry::getValue)
                .min(Comparator.comparingInt(runs -> runs.witness().ops().size()))
                .map(DesignColumn::describeSteps)
                .orElse("");
    }

    /** Gives a phrase such as "as Linux 6.12, the steps mmap, fault", for the shortest of the runs (the witness). */
    private static String describeSteps(CaseResult.Runs runs) {
        String release = occursOnAllReleases(runs) ? "" : "as Linux " + runs.release() + ", ";
        return runs.witness().ops().stream()
                .map(op -> Ops.kindOf(op).name())
                .collect(Collectors.joining(", ", release + "the steps ", ""));
    }

    @Override
    public boolean isModel() {
        return true;
    }

    /** The table of outcomes. A case is left out if {@code assume} lines have removed all its runs. */
    public OutcomeTable<DesignColumn> table() {
        return table(_ -> true);
    }

    /** Like {@link #table()}, with only the chosen cases. The table has no second column to compare with. */
    OutcomeTable<DesignColumn> table(Predicate<Litmus.Case> chosen) {
        Litmus test = test();
        List<Litmus.Case> shown = test.cases().stream()
                .filter(chosen)
                .filter(testCase -> !runsInTable.isLeftOutByAssume(testCase))
                .toList();
        return new OutcomeTable<>(test.withCases(shown), this, /* base= */ null);
    }

    /** For each distinct reason why runs have failed, the first failure. */
    public List<DesignFailure> failures() {
        return results.failures();
    }

    // ---- for DesignVerdict and DesignNotes

    /** The test with only the cases that the design can run. */
    Litmus test() {
        return results.runnable().test();
    }

    DesignResults results() {
        return results;
    }

    /** The number of cases in which some run has failed a check. */
    long failedCases() {
        return runsInTable.failedCases();
    }

    long countRunsInTable() {
        return runsInTable.runsShown();
    }

    long runsLeftOutByAssume() {
        return runsInTable.runsLeftOutByAssume();
    }

    boolean isInterrupted() {
        return stop.shouldStop();
    }
}
