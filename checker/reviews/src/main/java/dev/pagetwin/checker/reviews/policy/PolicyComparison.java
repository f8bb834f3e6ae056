package dev.pagetwin.checker.reviews.policy;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/**
 * Results of every workload under every allocation policy for dynamic tag storage.
 *
 * @param rows ordered by workload, then by policy
 */
public record PolicyComparison(WorkloadSize size, long seed, List<PolicyMeasurement> rows) {

    /**
     * Runs all combinations in sequence, unless stopped. The listener gets each finished workload, with the results so
     * far.
     */
    public static PolicyComparison runAll(
            WorkloadSize size,
            long seed,
            Progress progress,
            Stop stop,
            BiConsumer<Workload, PolicyComparison> listener) {
        List<PolicyMeasurement> rows = new ArrayList<>();
        int totalRuns = runs();
        for (Workload workload : Workload.values()) {
            for (Supplier<Policy> policy : Policies.ALL) {
                if (stop.shouldStop()) {
                    return new PolicyComparison(size, seed, List.copyOf(rows));
                }
                Policy instance = policy.get();
                progress.at(workload.text() + " under " + instance.name(), rows.size(), totalRuns);
                rows.add(new WorkloadPrograms(instance, workload, size, seed).run());
            }
            listener.accept(workload, new PolicyComparison(size, seed, List.copyOf(rows)));
        }
        return new PolicyComparison(size, seed, List.copyOf(rows));
    }

    private static int runs() {
        return Workload.values().length * Policies.ALL.size();
    }

    /** Whether every workload was run under every policy. */
    public boolean isComplete() {
        return rows.size() == runs();
    }

    /** The rows of a workload. */
    public List<PolicyMeasurement> rows(Workload workload) {
        return rows.stream().filter(row -> row.workload() == workload).toList();
    }

    /** Total steps checked against the specification. */
    public long steps() {
        return rows.stream().mapToLong(PolicyMeasurement::steps).sum();
    }

    /** Whether all runs passed, apart from policies known to violate the specification. */
    public boolean passed() {
        return rows.stream().allMatch(row -> row.passed() || row.isExpectedToFail());
    }
}
