package dev.pagetwin.checker.model.random;

import java.io.UncheckedIOException;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Executes batches of runs at the same time. */
public interface BatchWorkers {
    /** How many batches keep all workers busy. */
    int batchesAtOnce();

    /**
     * Returns the results in the order of the batches, at least up to the first that ends with a failure. What a batch
     * throws reaches the caller only when its result is asked for, since an earlier batch may end the search.
     *
     * @throws UncheckedIOException if a cluster fails
     */
    List<Supplier<RunBatch.BatchResult>> execute(
            List<RunBatch> batches, Predicate<RandomSearch.FailingRun> wanted, RunSchedule schedule);

    static BatchWorkers threads(int count) {
        return new BatchThreads(count);
    }
}
