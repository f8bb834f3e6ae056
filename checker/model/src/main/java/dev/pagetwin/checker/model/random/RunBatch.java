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
 * Consecutive runs of a random search. A batch holds only numbers, so it is cheap to send to a worker.
 *
 * @param maxSteps the limit on the steps of all runs together
 */
public record RunBatch(long seed, long first, int runs, long maxSteps) implements Serializable {
    public record BatchTotals(int runs, Coverage coverage, List<PresetRow> rows) implements Serializable {}

    /** The batch went on after each unwanted failure, and ended at the wanted one, if any. */
    public record BatchResult(
            BatchTotals totals,
            List<RandomSearch.FailingRun> unwantedFailures,
            RandomSearch.@Nullable FailingRun wantedFailure) {}

    PlannedRun planRun(RunSchedule schedule, int index) {
        return schedule.planRun(first + index, seedOfRun(seed, first + index));
    }

    public static long seedOfRun(long searchSeed, long number) {
        return searchSeed * 1_000_000_007L + number;
    }

    public BatchResult execute(RunSchedule schedule, Predicate<RandomSearch.FailingRun> wanted) {
        Coverage coverage = new Coverage();
        List<PresetRow> rows = new ArrayList<>();
        List<RandomSearch.FailingRun> unwanted = new ArrayList<>();
        RandomSearch.FailingRun found = null;
        // Each run adds one row, so rows.size() is the number of runs so far.
        while (found == null && rows.size() < runs && coverage.steps() < maxSteps) {
            long startNanos = System.nanoTime();
            PlannedRun planned = planRun(schedule, rows.size());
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
