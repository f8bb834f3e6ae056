package dev.pagetwin.checker.reviews.policy;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/**
 * The results of running every {@link Workload} (a simulated mix of programs) under every page allocation policy. The
 * policies are proposals for dynamic tag storage, where the memory for MTE tags may hold data while no tags need it.
 *
 * @param size the size of the machine and the length of each run
 * @param seed the seed of the programs' random choices
 * @param rows one row for each run, ordered by workload, then by policy
 */
public record PolicyComparison(WorkloadSize size, long seed, List<PolicyMeasurement> rows) {

    /**
     * Runs every workload under every policy. After each workload, the listener gets that workload and the results so
     * far. If {@code stop} asks to stop, returns the runs that have finished.
     */
    public static PolicyComparison runAll(
            WorkloadSize size,
            long seed,
            Progress progress,
            Stop stop,
            BiConsumer<Workload, PolicyComparison> listener) {
        List<PolicyMeasurement> rows = new ArrayList<>();
        int totalRuns = totalRuns();
        for (Workload workload : Workload.values()) {
            for (Supplier<Policy> policyFactory : Policies.ALL) {
                if (stop.shouldStop()) {
                    return new PolicyComparison(size, seed, List.copyOf(rows));
                }
                Policy policy = policyFactory.get();
                progress.at(workload.text() + " under " + policy.name(), rows.size(), totalRuns);
                rows.add(new WorkloadSimulation(policy, workload, size, seed).run());
            }
            listener.accept(workload, new PolicyComparison(size, seed, List.copyOf(rows)));
        }
        return new PolicyComparison(size, seed, List.copyOf(rows));
    }

    private static int totalRuns() {
        return Workload.values().length * Policies.ALL.size();
    }

    /** Whether every workload was run under every policy. */
    public boolean isComplete() {
        return rows.size() == totalRuns();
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
