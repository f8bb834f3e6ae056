package dev.pagetwin.checker.reviews.policy;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.reviews.policy.PolicyMeasurement.Failure;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;

/** The results of every {@link Workload} under every {@link Policy}, ordered by workload, then by policy. */
public record PolicyComparison(WorkloadSize size, long seed, List<PolicyMeasurement> rows) {
    private static final int RUNS = Workload.values().length * Policy.values().length;

    /**
     * After each workload, {@code listener} gets the results so far. If stopped, returns the runs that have finished.
     */
    public static PolicyComparison runAll(
            WorkloadSize size,
            long seed,
            Progress progress,
            Stop stop,
            BiConsumer<Workload, PolicyComparison> listener) {
        List<PolicyMeasurement> rows = new ArrayList<>();
        for (Workload workload : Workload.values()) {
            for (Policy policy : Policy.values()) {
                String activity = workload.text() + " under " + policy.text();
                PolicyMeasurement row = new WorkloadSimulation(policy, workload, size, seed)
                        .run(stop, part -> progress.at(activity, (long) (100 * (rows.size() + part)), 100L * RUNS));
                if (row == null) {
                    return new PolicyComparison(size, seed, List.copyOf(rows));
                }
                rows.add(row);
            }
            listener.accept(workload, new PolicyComparison(size, seed, List.copyOf(rows)));
        }
        return new PolicyComparison(size, seed, List.copyOf(rows));
    }

    public boolean isComplete() {
        return rows.size() == RUNS;
    }

    public List<PolicyMeasurement> rows(Workload workload) {
        return rows.stream().filter(row -> row.workload() == workload).toList();
    }

    public long steps() {
        return rows.stream().mapToLong(PolicyMeasurement::steps).sum();
    }

    public boolean passed() {
        return rows.stream().noneMatch(row -> row.outcome() instanceof Failure failure && !failure.isExpected());
    }
}
