package dev.pagetwin.checker.linux.run.budget;

import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Measures the time of a search, for the time limit of {@code --for}. A search with {@code --resume} first reuses
 * results that an earlier run has saved. The clock restarts whenever more results have been reused, so that only new
 * work counts.
 */
public final class SearchClock {
    /** Gives the number of steps whose results were taken from disk so far. */
    private final LongSupplier reusedSteps;

    private long reusedStepsAtLastReading;
    private long startNanos = System.nanoTime();

    /** Starts the clock. */
    public SearchClock(LongSupplier reusedSteps) {
        this.reusedSteps = reusedSteps;
    }

    /** The time since the start, or since a saved result was last reused. */
    public long elapsedMillis() {
        if (reusedSteps.getAsLong() > reusedStepsAtLastReading) {
            reusedStepsAtLastReading = reusedSteps.getAsLong();
            startNanos = System.nanoTime();
        }
        return Duration.ofNanos(System.nanoTime() - startNanos).toMillis();
    }
}
