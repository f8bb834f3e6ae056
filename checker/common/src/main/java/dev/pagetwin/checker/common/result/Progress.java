package dev.pagetwin.checker.common.result;

import java.util.concurrent.atomic.AtomicLong;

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

    /**
     * The progress of a stage that takes this one from one percentage to another. It never falls, even if the limit
     * grows.
     */
    default Progress between(int from, int to) {
        AtomicLong reached = new AtomicLong(from);
        return (activity, steps, max) -> {
            long percent = from + (max <= 0 ? 0 : (long) ((to - from) * Math.min(1, (double) steps / max)));
            at(activity, reached.accumulateAndGet(percent, Math::max), 100);
        };
    }

    /** Receives a line that the work has printed, such as one of a user's program. It stays on the screen. */
    default void line(String text) {}

    /**
     * Receives the verdict's line ahead of long work that only explains it. From then on an interrupt changes no
     * result.
     */
    default void decided(String verdict) {}
}
