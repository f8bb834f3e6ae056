package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.model.explore.ExplorationResult;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Adds up what the searches of {@code pagetwin explore} have reached, for the {@link ExploreReport}. There is one
 * search for each <em>preset</em>, which is a machine size with a set of enabled operations. Something counts as
 * reached if any of the searches has reached it.
 *
 * @param rows the result of each preset's search
 */
public record ExploreCoverage(List<ExplorationResult> rows) {
    /** The enabled operations that ran in no preset. */
    public List<String> operationsNeverRun() {
        return namesNeverCounted(ExplorationResult::countsByOperation);
    }

    /**
     * Names what no preset has reached. First come the enabled operations that never ran. Next come the invariants and
     * rules that were never tested, because their precondition never held. Last come the races that never occurred.
     */
    public List<String> neverReached() {
        List<String> never = new ArrayList<>(operationsNeverRun());
        never.addAll(commonToAllPresets(ExplorationResult::preconditionsNeverMet));
        never.addAll(commonToAllPresets(ExplorationResult::racesNeverReached));
        return never;
    }

    /** The specification can reject an operation for several reasons. Lists the reasons that never occurred. */
    public List<String> rejectionsNeverGiven() {
        return namesNeverCounted(ExplorationResult::countsByRejection);
    }

    /** The number of possible reasons for rejecting an operation. */
    int rejectionReasonCount() {
        return sumOverPresets(ExplorationResult::countsByRejection).size();
    }

    /** For each invariant or rule, how often its precondition held, summed over all presets. */
    public Map<String, Long> preconditions() {
        return new TreeMap<>(sumOverPresets(ExplorationResult::countsByPrecondition));
    }

    /** How often each precondition, race and rejection occurred, by name and summed over all presets. */
    public Map<String, Long> coverageCounts() {
        return sumOverPresets(ExplorationResult::coverageCounts);
    }

    /** Applies {@code names} to each preset's result, and returns the intersection of the lists. */
    List<String> commonToAllPresets(Function<ExplorationResult, List<String>> names) {
        List<String> common = new ArrayList<>(rows.isEmpty() ? List.of() : names.apply(rows.get(0)));
        rows.forEach(row -> common.retainAll(names.apply(row)));
        return common;
    }

    /** The names whose count is 0 in every preset. */
    private List<String> namesNeverCounted(Function<ExplorationResult, Map<String, Long>> counts) {
        return ExplorationResult.namesWithZeroCount(sumOverPresets(counts));
    }

    /** Adds up the counts of all presets, by name. */
    private Map<String, Long> sumOverPresets(Function<ExplorationResult, Map<String, Long>> counts) {
        Map<String, Long> sum = new TreeMap<>();
        rows.forEach(row -> counts.apply(row).forEach((name, count) -> sum.merge(name, count, Long::sum)));
        return sum;
    }
}
