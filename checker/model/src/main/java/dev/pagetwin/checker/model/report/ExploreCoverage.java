package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.model.explore.ExplorationResult;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/** Adds up what the searches of {@code explore} have reached. Something counts if any of them has reached it. */
public record ExploreCoverage(List<ExplorationResult> rows) {
    public List<String> operationsNeverRun() {
        return namesNeverCounted(ExplorationResult::countsByOperation);
    }

    public List<String> neverReached() {
        List<String> never = new ArrayList<>(operationsNeverRun());
        never.addAll(commonToAllPresets(ExplorationResult::preconditionsNeverMet));
        never.addAll(commonToAllPresets(ExplorationResult::racesNeverReached));
        return never;
    }

    public List<String> rejectionsNeverGiven() {
        return namesNeverCounted(ExplorationResult::countsByRejection);
    }

    int rejectionReasonCount() {
        return sumOverPresets(ExplorationResult::countsByRejection).size();
    }

    public Map<String, Long> preconditions() {
        return new TreeMap<>(sumOverPresets(ExplorationResult::countsByPrecondition));
    }

    public Map<String, Long> coverageCounts() {
        return sumOverPresets(ExplorationResult::coverageCounts);
    }

    List<String> commonToAllPresets(Function<ExplorationResult, List<String>> names) {
        List<String> common = new ArrayList<>(rows.isEmpty() ? List.of() : names.apply(rows.get(0)));
        rows.forEach(row -> common.retainAll(names.apply(row)));
        return common;
    }

    private List<String> namesNeverCounted(Function<ExplorationResult, Map<String, Long>> counts) {
        return ExplorationResult.namesWithZeroCount(sumOverPresets(counts));
    }

    private Map<String, Long> sumOverPresets(Function<ExplorationResult, Map<String, Long>> counts) {
        Map<String, Long> sum = new TreeMap<>();
        rows.forEach(row -> counts.apply(row).forEach((name, count) -> sum.merge(name, count, Long::sum)));
        return sum;
    }
}
