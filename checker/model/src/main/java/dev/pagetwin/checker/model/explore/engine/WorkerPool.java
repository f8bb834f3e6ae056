package dev.pagetwin.checker.model.explore.engine;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.function.IntConsumer;

/** A pool of worker threads that includes the calling thread. */
public final class WorkerPool implements AutoCloseable {

    private final int workers;
    private final ExecutorService others;

    /** A pool of this many workers. */
    public WorkerPool(int workers) {
        this.workers = workers;
        this.others = Executors.newCachedThreadPool(task -> {
            Thread thread = new Thread(task, "search");
            thread.setDaemon(true);
            return thread;
        });
    }

    /**
     * Gives the task each worker's number, and waits for all workers.
     *
     * @throws RuntimeException if a task threw it; the worker with the lowest number wins
     * @throws IllegalStateException if the wait is interrupted
     */
    public void run(IntConsumer task) {
        Throwable failure = null;
        List<FutureTask<Integer>> tasks = new ArrayList<>();
        for (int i = 0; i < workers; i++) {
            int worker = i;
            tasks.add(new FutureTask<>(() -> task.accept(worker), worker));
        }
        tasks.subList(1, workers).forEach(others::execute);
        tasks.get(0).run();
        for (FutureTask<Integer> running : tasks) {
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
        if (failure != null) {
            throw failure instanceof RuntimeException unchecked ? unchecked : new IllegalStateException(failure);
        }
    }

    @Override
    public void close() {
        others.shutdownNow();
    }
}
