package dev.pagetwin.checker.model.random;

import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.checker.model.twin.coverage.Coverage;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Consecutive runs of a search: the unit of work of a thread or a cluster's worker. A batch holds only numbers, from
 * which a {@link RunSchedule} plans the runs, so it is cheap to send.
 *
 * @param seed the seed of the whole search
 * @param first the number of the first run
 * @param runs the number of runs
 * @param maxSteps the limit on the steps of all runs together
 */
public record RunBatch(long seed, long first, int runs, long maxSteps) implements Serializable {
    /** What the runs of a batch have tested. */
    public record BatchTotals(int runs, Coverage coverage, List<PresetRow> rows) implements Serializable {}

    /**
     * The result of a batch.
     *
     * @param unwanted the failures that the batch went on past
     * @param found the failure of the last run, which ended the batch, or null
     */
    public record BatchResult(
            BatchTotals tested, List<RandomSearch.FailingRun> unwanted, RandomSearch.@Nullable FailingRun found) {}

    /** The run with this index in the batch. */
    PlannedRun planRun(RunSchedule schedule, int index) {
        return schedule.planRun(first + index, seedOfRun(seed, first + index));
    }

    /** The seed of the run with this number in a search. */
    public static long seedOfRun(long searchSeed, long number) {
        return searchSeed * 1_000_000_007L + number;
    }

    /** Executes the runs, up to the first failure that is wanted. */
    public BatchResult execute(RunSchedule schedule, Predicate<RandomSearch.FailingRun> wanted) {
        Coverage coverage = new Coverage();
        List<PresetRow> rows = new ArrayList<>();
        List<RandomSearch.FailingRun> unwanted = new ArrayList<>();
        RandomSearch.FailingRun found = null;
        while (found == null && rows.size() < runs && coverage.steps() < maxSteps) {
            long startNanos = System.nanoTime();
            PlannedRun planned = planRun(schedule, rows.size());
            Twin twin = planned.boot(coverage);
            LiveRun run = new LiveRun(twin).limitedTo(Math.min(planned.maxSteps(), maxSteps - coverage.steps()));
            RandomSearch.FailingRun failure = planned.execute(run);
            planned.design().runEnded(/* passed= */ failure == null);
            twin.reportCoverage();
            rows.add(new PresetRow(planned.preset().name(), 1, run.ops().size(), System.nanoTime() - startNanos));
            if (failure != null && wanted.test(failure)) {
                found = failure;
            } else if (failure != null) {
                unwanted.add(failure);
            }
        }
        return new BatchResult(new BatchTotals(rows.size(), coverage, rows), unwanted, found);
    }
}
