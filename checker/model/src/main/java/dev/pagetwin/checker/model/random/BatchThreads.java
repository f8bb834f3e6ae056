package dev.pagetwin.checker.model.random;

import dev.pagetwin.checker.model.explore.engine.WorkerPool;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Threads that take batches in turn. */
record BatchThreads(int count) implements BatchWorkers {
    /** A batch with a stress run takes as long as several others. */
    private static final int BATCHES_PER_THREAD = 4;

    @Override
    public int batchesAtOnce() {
        return count == 1 ? 1 : BATCHES_PER_THREAD * count;
    }

    @Override
    public List<Supplier<RunBatch.Executed>> execute(
            List<RunBatch> batches, Predicate<RandomSearch.Found> wanted, RunSchedule schedule) {
        return WorkerPool.inOrder(
                count,
                batches.size(),
                index -> batches.get(index).execute(schedule, wanted),
                executed -> executed.found() != null);
    }
}
