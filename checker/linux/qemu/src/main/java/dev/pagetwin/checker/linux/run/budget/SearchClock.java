package dev.pagetwin.checker.linux.run.budget;

import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * The time for {@code --for}. It restarts whenever {@code --resume} has reused more results, so that only new work
 * counts.
 */
public final class SearchClock {
    private final LongSupplier reusedSteps;

    private long reusedStepsAtLastReading;
    private long startNanos = System.nanoTime();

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
