package dev.pagetwin.checker.model.random;

import dev.pagetwin.checker.model.explore.engine.WorkerPool;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Executes batches on {@code count} threads of this process, the caller's included. */
record BatchThreads(int count) implements BatchWorkers {
    /**
     * Each thread gets several batches to even out the load: a batch with a stress run takes far longer than others.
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
