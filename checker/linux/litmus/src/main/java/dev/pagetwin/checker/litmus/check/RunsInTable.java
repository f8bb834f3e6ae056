package dev.pagetwin.checker.litmus.check;

import dev.pagetwin.checker.litmus.CaseRuns;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.litmus.Variant;
import dev.pagetwin.checker.litmus.run.CaseResult;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Converts each {@link CaseResult} into a {@link CaseRuns}, without the runs that break an {@code assume} line. */
final class RunsInTable {
    private final DesignResults results;
    private final Litmus test;

    private final Map<Object, CaseRuns> runsByCase = new HashMap<>();

    private long runsShown;
    private long runsLeftOutByAssume;

    private RunsInTable(DesignResults results) {
        this.results = results;
        this.test = results.runnable().test();
    }

    static RunsInTable of(DesignResults results) {
        RunsInTable table = new RunsInTable(results);
        Litmus.families(table.test.cases()).forEach(table::addFamily);
        return table;
    }

    private void addFamily(List<Litmus.Case> family) {
        // If every run of the family breaks an assumption, keep them all, so that the table shows what happened.
        boolean appliesAssumptions = family.stream().anyMatch(this::hasRunThatMeetsAssumptions);
        for (Litmus.Case testCase : family) {
            addOutcomes(testCase, appliesAssumptions);
            addFailures(testCase);
        }
    }

    private boolean hasRunThatMeetsAssumptions(Litmus.Case testCase) {
        return results.resultOf(testCase).outcomes().keySet().stream()
                .map(testCase.anyChoice()::renumberedAsInFile)
                .anyMatch(outcome -> !test.breaksAssumption(testCase, outcome));
    }

    private void addOutcomes(Litmus.Case testCase, boolean appliesAssumptions) {
        CaseResult result = results.resultOf(testCase);
        CaseRuns inTable = runsOf(testCase);
        // A real kernel may get added or reordered calls, but the model runs a case exactly as written.
        Variant variant = Variant.exactly(testCase.program());
        result.outcomes().forEach((rawOutcome, runsWithOutcome) -> {
            RunOutcome outcome = testCase.anyChoice().renumberedAsInFile(rawOutcome);
            int count = runsWithOutcome.count();
            if (appliesAssumptions && test.breaksAssumption(testCase, outcome)) {
                runsLeftOutByAssume += count;
            } else {
                String release = runsWithOutcome.release();
                inTable.add(outcome, new CaseRuns.Tally(variant, testCase.program(), count, release));
                runsShown += count;
            }
        });
    }

    private void addFailures(Litmus.Case testCase) {
        CaseResult result = results.resultOf(testCase);
        CaseRuns inTable = runsOf(testCase);
        String reasons = result.failures().stream()
                .map(DesignFailure::reasonOf)
                .distinct()
                .collect(Collectors.joining(", or "));
        inTable.addFailures(reasons, result.failedRuns());
        if (result.incomplete() != null || result.failedRuns() > 0) {
            inTable.markIncomplete();
        }
    }

    CaseRuns runsOf(Litmus.Case testCase) {
        return runsByCase.computeIfAbsent(testCase.key(), _ -> new CaseRuns());
    }

    boolean isLeftOutByAssume(Litmus.Case testCase) {
        return !runsOf(testCase).hasRun()
                && !results.resultOf(testCase).outcomes().isEmpty();
    }

    long failedCases() {
        return runsByCase.values().stream()
                .filter(runs -> runs.failedRuns() > 0)
                .count();
    }

    long runsShown() {
        return runsShown;
    }

    long runsLeftOutByAssume() {
        return runsLeftOutByAssume;
    }
}
