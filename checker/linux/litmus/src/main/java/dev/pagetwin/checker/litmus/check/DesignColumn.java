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

/** The runs of a litmus test on one design. A case has a run for each path that Linux could take. */
public final class DesignColumn implements Column {
    /** In bytes. Decides the sizes {@code cont} and {@code pmd} on the model. */
    public static final int PAGE_SIZE = 4096;

    private final DesignResults results;

    private final RunsInTable runsInTable;

    private final Stop stop;

    private DesignColumn(DesignResults results, Stop stop) {
        this.results = results;
        this.runsInTable = RunsInTable.of(results);
        this.stop = stop;
    }

    public static DesignColumn run(Litmus test, Design design, Compare compare, Progress progress, Stop stop) {
        return new DesignColumn(DesignResults.run(test, design, compare, progress, stop), stop);
    }

    /** Ignores {@code assume} lines. Empty if the outcomes are not known, because runs are missing or have failed. */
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

    private boolean mayOccurOn(String release, CaseResult.Runs runs) {
        if (!releases().contains(release)) {
            return true; // a release that the model does not know may behave like each of those that it knows
        }
        return occursOnAllReleases(runs) || runs.release().equals(release);
    }

    private static RunOutcome asInTable(Litmus.Case testCase, RunOutcome outcome) {
        return testCase.anyChoice().renumberedAsInFile(outcome);
    }

    private static boolean occursOnAllReleases(CaseResult.Runs runs) {
        return runs.release().isEmpty();
    }

    @Override
    public List<String> releases() {
        return CaseResult.RELEASES;
    }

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

    /** Names the steps of the outcome's shortest run. Empty if the case has only one outcome. */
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

    /** A case is left out if {@code assume} lines have removed all its runs. */
    public OutcomeTable<DesignColumn> table() {
        return table(_ -> true);
    }

    OutcomeTable<DesignColumn> table(Predicate<Litmus.Case> chosen) {
        Litmus test = test();
        List<Litmus.Case> shown = test.cases().stream()
                .filter(chosen)
                .filter(testCase -> !runsInTable.isLeftOutByAssume(testCase))
                .toList();
        return new OutcomeTable<>(test.withCases(shown), this, /* base= */ null);
    }

    public List<DesignFailure> failures() {
        return results.failures();
    }

    // ---- for DesignVerdict and DesignNotes

    Litmus test() {
        return results.runnable().test();
    }

    DesignResults results() {
        return results;
    }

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
