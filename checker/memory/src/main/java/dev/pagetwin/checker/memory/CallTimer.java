package dev.pagetwin.checker.memory;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Lets a second thread see that one call takes too long. The limit is wall-clock time, since an implementation may wait
 * for another process. Only that thread reads the clock.
 */
public final class CallTimer {
    /** Ends the calling thread's work, if a call returns after all. */
    public static final class Abandoned extends Error {
        private static final long serialVersionUID = 1;
    }

    private record Running(Function<Duration, AssertionError> failure) {}

    private final AtomicReference<@Nullable Running> running = new AtomicReference<>();
    private @Nullable Running seen;
    private long seenSince;

    /** @param failure describes a hang; the second thread calls it */
    <T extends Object> T time(Supplier<? extends T> call, Function<Duration, AssertionError> failure) {
        Running mine = new Running(failure);
        running.set(mine);
        try {
            return call.get();
        } finally {
            end(mine);
        }
    }

    private void end(Running mine) {
        if (!running.compareAndSet(mine, null)) {
            throw new Abandoned();
        }
    }

    /** For the second thread, which asks often. Gives up a call that has run for the limit, and returns its failure. */
    public @Nullable AssertionError abandonAfter(Duration limit) {
        Running now = running.get();
        if (now != seen) {
            seen = now;
            seenSince = System.nanoTime();
        }
        boolean isLate = Duration.ofNanos(System.nanoTime() - seenSince).compareTo(limit) >= 0;
        return now != null && isLate && running.compareAndSet(now, null) ? now.failure.apply(limit) : null;
    }
}
