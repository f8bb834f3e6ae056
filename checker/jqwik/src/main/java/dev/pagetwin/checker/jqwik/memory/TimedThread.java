package dev.pagetwin.checker.jqwik.memory;

import dev.pagetwin.checker.model.guard.CaughtExceptions;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/**
 * The thread on which an implementation runs, so that the test outlives an endless loop. Java cannot stop such a loop,
 * which runs until the JVM ends. The limit is wall-clock time, since an implementation may wait for another process.
 */
final class TimedThread {
    private final Duration limit;
    private ExecutorService thread = newThread();

    TimedThread(Duration limit) {
        this.limit = limit;
    }

    /**
     * Throws what the work throws.
     *
     * @param errorOfHang gets the words for the limit
     */
    void run(Runnable work, Function<String, AssertionError> errorOfHang) {
        try {
            thread.submit(work).get(limit.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException _) {
            AssertionError error = errorOfHang.apply("found no answer within " + limit.toMillis() + " ms");
            // The implementation must still be closed.
            thread.shutdown();
            thread = newThread();
            throw error;
        } catch (ExecutionException e) {
            throw CaughtExceptions.rethrow(Objects.requireNonNullElse(e.getCause(), e));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }

    void end() {
        thread.shutdown();
    }

    private static ExecutorService newThread() {
        return Executors.newSingleThreadExecutor(
                Thread.ofPlatform().daemon().name("memory").factory());
    }
}
