package dev.pagetwin.checker.model.random;

import dev.pagetwin.checker.model.explore.engine.WorkerPool;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Threads that take batches in turn. */
record BatchThreads(int count) implements BatchWorkers {
    /** A batch with a wave takes as long as several others. */
    private static final int BATCHES_PER_THREAD = 4;

    @Override
    public int batchesAtOnce() {
        return count == 1 ? 1 : BATCHES_PER_THREAD * count;
    }

    @Override
    public List<Supplier<RunBatch.Executed>> execute(
            List<RunBatch> batches, Predicate<RandomSearch.Found> wanted, RunSchedule schedule) {
        Map<Integer, Supplier<RunBatch.Executed>> results = new ConcurrentSkipListMap<>();
        AtomicInteger next = new AtomicInteger();
        try (WorkerPool pool = new WorkerPool(count)) {
            pool.run(worker -> {
                for (int index = next.getAndIncrement(); index < batches.size(); index = next.getAndIncrement()) {
                    results.put(index, attempt(batches.get(index), wanted, schedule));
                }
            });
        }
        return List.copyOf(results.values());
    }

    private static Supplier<RunBatch.Executed> attempt(
            RunBatch batch, Predicate<RandomSearch.Found> wanted, RunSchedule schedule) {
        try {
            RunBatch.Executed executed = batch.execute(schedule, wanted);
            return () -> executed;
        } catch (RuntimeException e) {
            return () -> {
                throw e;
            };
        }
    }
}
