package dev.pagetwin.checker.common.stop;

/** A cancellation signal, which stays set. Long work polls it with its budget, and reports partial results. */
@FunctionalInterface
public interface Stop {
    Stop NEVER = () -> false;

    /** Must be cheap and thread-safe. */
    boolean shouldStop();
}
