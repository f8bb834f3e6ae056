package dev.pagetwin.checker.common.result;

/** Receives frequent progress updates from a random search. */
@FunctionalInterface
public interface Progress {
    /** Ignores progress. */
    Progress NONE = (activity, steps, max) -> {};

    /**
     * @param activity a short label for the current work
     * @param steps the steps done so far
     * @param max the step limit, or {@link Long#MAX_VALUE} for a timed search
     */
    void at(String activity, long steps, long max);

    /** Receives the verdict's line ahead of long work that only explains it. From then on an interrupt changes no result. */
    default void decided(String verdict) {}
}
