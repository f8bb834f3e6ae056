package dev.pagetwin.checker.model.random;

import dev.pagetwin.checker.model.coverage.Coverage;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.Twin;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Consecutive runs of a random search: the unit of work of a thread or a cluster's worker. A <em>run</em> is one
 * sequence of test steps from boot. A batch holds only numbers, so it is cheap to send. The worker's own
 * {@link RunSchedule} turns each run's number and seed into its steps.
 *
 * @param seed the seed of the whole search
 * @param first the number of the first run
 * @param runs the number of runs
 * @param maxSteps the limit on the steps of all runs together
 */
public record RunBatch(long seed, long first, int runs, long maxSteps) implements Serializable {
    /**
     * What the runs of a batch have tested.
     *
     * @param rows the steps and time of the runs, labelled with their preset (their machine and allowed operations)
     */
    public record BatchTotals(int runs, Coverage coverage, List<PresetRow> rows) implements Serializable {}

    /**
     * The result of a batch.
     *
     * @param unwantedFailures the failures that the caller was not looking for. The batch went on after each
     * @param wantedFailure the failure that the caller was looking for, which ended the batch; or null
     */
    public record BatchResult(
            BatchTotals totals,
            List<RandomSearch.FailingRun> unwantedFailures,
            RandomSearch.@Nullable FailingRun wantedFailure) {}

    /** The run with this index in the batch. */
    PlannedRun planRun(RunSchedule schedule, int index) {
        return schedule.planRun(first + index, seedOfRun(seed, first + index));
    }

    /** The seed of the run with this number in a search. */
    public static long seedOfRun(long searchSeed, long number) {
        return searchSeed * 1_000_000_007L + number;
    }

    /** Executes the runs. Stops early at the step limit, or at the first failure that {@code wanted} accepts. */
    public BatchResult execute(RunSchedule schedule, Predicate<RandomSearch.FailingRun> wanted) {
        Coverage coverage = new Coverage();
        List<PresetRow> rows = new ArrayList<>();
        List<RandomSearch.FailingRun> unwanted = new ArrayList<>();
        RandomSearch.FailingRun found = null;
        // Each run adds one row, so rows.size() is the number of runs so far.
        while (found == null && rows.size() < runs && coverage.steps() < maxSteps) {
            long startNanos = System.nanoTime();
            PlannedRun planned = planRun(schedule, rows.size());
            // The twin runs the specification beside the implementation, and reports each step to the coverage.
            Twin twin = planned.boot(coverage);
            LiveRun run = new LiveRun(twin).limitedTo(Math.min(planned.maxSteps(), maxSteps - coverage.steps()));
            RandomSearch.FailingRun failure = planned.execute(run);
            planned.design().runEnded(/* passed= */ failure == null);
            twin.reportCoverage();
            long nanos = System.nanoTime() - startNanos;
            rows.add(new PresetRow(
                    planned.preset().name(),
                    /* runs= */ 1,
                    /* steps= */ run.ops().size(),
                    nanos));
            if (failure != null && wanted.test(failure)) {
                found = failure;
            } else if (failure != null) {
                unwanted.add(failure);
            }
        }
        return new BatchResult(new BatchTotals(rows.size(), coverage, rows), unwanted, found);
    }
}
