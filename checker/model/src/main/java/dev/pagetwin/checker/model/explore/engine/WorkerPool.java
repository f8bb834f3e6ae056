package dev.pagetwin.checker.model.explore.engine;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** A pool of worker threads, in which the calling thread is worker 0. */
public final class WorkerPool implements AutoCloseable {

    private final int workers;

    private final ExecutorService backgroundThreads;

    public WorkerPool(int workers) {
        this.workers = workers;
        this.backgroundThreads = Executors.newCachedThreadPool(task -> {
            Thread thread = new Thread(task, "search");
            thread.setDaemon(true);
            return thread;
        });
    }

    /**
     * Runs the task once on each worker, with the worker's number as its argument, and waits for all workers.
     *
     * @throws RuntimeException if a task threw it. If several threw, the exception of the lowest-numbered worker is
     *     rethrown
     * @throws IllegalStateException if the wait is interrupted
     */
    public void run(IntConsumer task) {
        Throwable failure = null;
        List<FutureTask<?>> tasks = new ArrayList<>();
        for (int i = 0; i < workers; i++) {
            int worker = i;
            tasks.add(new FutureTask<>(Executors.callable(() -> task.accept(worker))));
        }
        tasks.subList(1, workers).forEach(backgroundThreads::execute);
        tasks.get(0).run();
        for (FutureTask<?> running : tasks) {
            try {
                running.get();
            } catch (ExecutionException e) {
                if (failure == null) {
                    failure = e.getCause();
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IllegalStateException("interrupted", e);
            }
        }
        if (failure instanceof Error error) {
            throw error;
        }
        if (failure instanceof RuntimeException unchecked) {
            throw unchecked;
        }
        if (failure != null) {
            throw new IllegalStateException(failure);
        }
    }

    /**
     * Runs the tasks 0 to {@code count - 1}, and returns for each that ran a supplier of its result or exception. None
     * starts after one has thrown or met {@code stopsAt}. All lower numbers still finish, so up to that task the
     * results do not depend on the number of threads.
     *
     * @param <T> a task's result. To the Checker Framework, {@code extends Object} means that it is never null
     */
    public static <T extends Object> List<Supplier<T>> runNumberedTasks(
            int threads, int count, IntFunction<T> task, Predicate<T> stopsAt) {
        Map<Integer, Supplier<T>> results = new ConcurrentSkipListMap<>();
        AtomicInteger next = new AtomicInteger();
        // Setting `next` to `count` keeps further tasks from starting.
        try (WorkerPool pool = new WorkerPool(Math.max(1, Math.min(threads, count)))) {
            pool.run(_ -> {
                for (int index = next.getAndIncrement(); index < count; index = next.getAndIncrement()) {
                    try {
                        T result = task.apply(index);
                        results.put(index, () -> result);
                        if (stopsAt.test(result)) {
                            next.set(count);
                        }
                    } catch (RuntimeException | Error e) {
                        next.set(count);
                        results.put(index, () -> {
                            throw e;
                        });
                    }
                }
            });
        }
        return List.copyOf(results.values());
    }

    @Override
    public void close() {
        backgroundThreads.shutdownNow();
    }
}
