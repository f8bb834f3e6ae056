package dev.pagetwin.checker.common.stop;

/**
 * A cancellation signal. Long-running work polls it wherever it checks its budget, then reports partial results. Once
 * set, it stays set.
 */
@FunctionalInterface
public interface Stop {
    /** Never cancels. */
    Stop NEVER = () -> false;

    /** Whether cancellation was requested. Must be cheap and thread-safe. */
    boolean shouldStop();
}
