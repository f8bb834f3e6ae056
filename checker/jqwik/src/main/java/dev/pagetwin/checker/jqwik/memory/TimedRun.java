package dev.pagetwin.checker.jqwik.memory;

import dev.pagetwin.checker.model.guard.CaughtExceptions;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Runs one chain on a thread of its own, so that the test outlives an endless loop, and closes the implementation. Java
 * cannot stop such a loop. The limit is wall-clock time, since an implementation may wait for another process.
 */
final class TimedRun {
    static final String HANG = "a call does not return";

    private final Duration limit;
    private final AtomicBoolean isClosed = new AtomicBoolean();
    private volatile @Nullable SideBySide state;

    TimedRun(Duration limit) {
        this.limit = limit;
    }

    /** The work calls this as soon as it has booted. */
    SideBySide adopt(SideBySide booted) {
        state = booted;
        return booted;
    }

    /** Returns the adopted state, or throws what the work throws. */
    SideBySide await(Runnable work) {
        boolean hasEnded = endsInTime(() -> {
            try (Closer _ = this::close) {
                work.run();
            }
        });
        SideBySide booted = state;
        if (booted != null && hasEnded) {
            return booted;
        }
        String finding = "found no answer within " + limit.toMillis() + " ms";
        if (booted == null || isClosed.get()) {
            throw new AssertionError((booted == null ? "boot()" : "close()") + " does not return: " + finding);
        }
        SideBySide.Mismatch hang = booted.mismatch(HANG, null, finding);
        endsInTime(this::close);
        throw hang;
    }

    /** Unlike {@code finally}, a resource that throws does not hide the chain's failure. */
    private interface Closer extends AutoCloseable {
        @Override
        void close();
    }

    private void close() {
        SideBySide booted = state;
        if (booted != null && !isClosed.getAndSet(true)) {
            booted.memory.close();
        }
    }

    private boolean endsInTime(Runnable work) {
        FutureTask<Boolean> task = new FutureTask<>(work, true);
        Thread.ofPlatform().daemon().name("chain").start(task);
        try {
            return task.get(limit.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException _) {
            return false;
        } catch (ExecutionException e) {
            throw CaughtExceptions.rethrow(Objects.requireNonNullElse(e.getCause(), e));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }
}
