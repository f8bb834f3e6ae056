package dev.pagetwin.checker.model.random;

import dev.pagetwin.checker.model.explore.engine.WorkerPool;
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

    /** Executes batches on {@code count} threads of this process, the caller's included. */
    record BatchThreads(int count) implements BatchWorkers {
        /**
         * Each thread gets several batches to even out the load: a batch with a stress run takes far longer than
         * others.
         */
        private static final int BATCHES_PER_THREAD = 4;

        @Override
        public int batchesAtOnce() {
            return count == 1 ? 1 : BATCHES_PER_THREAD * count;
        }

        @Override
        public List<Supplier<RunBatch.BatchResult>> execute(
                List<RunBatch> batches, Predicate<RandomSearch.FailingRun> wanted, RunSchedule schedule) {
            return WorkerPool.runNumberedTasks(
                    count,
                    batches.size(),
                    index -> batches.get(index).execute(schedule, wanted),
                    executed -> executed.wantedFailure() != null);
        }
    }
}
