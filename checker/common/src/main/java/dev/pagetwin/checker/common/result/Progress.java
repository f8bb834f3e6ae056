package dev.pagetwin.checker.common.result;

import java.util.concurrent.atomic.AtomicLong;

/** Receives frequent progress updates from long work, such as a search, to show them to the user. */
@FunctionalInterface
public interface Progress {
    /** Ignores progress. */
    Progress NONE = (_, _, _) -> {};

    /**
     * @param activity a short label for the current work
     * @param steps the work done so far, in any unit, such as steps or time
     * @param max the total work in the same unit, or 0 if that is unknown
     */
    void at(String activity, long steps, long max);

    /**
     * Returns a receiver for one stage of the work, and maps the stage's progress to the range from {@code from} to
     * {@code to} per cent of the whole. The percentage never falls, even if the stage's limit grows.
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
     * Receives the verdict early, when the remaining work, such as finding the patch to blame, cannot change it.
     * An interrupt after this call does not change the verdict.
     */
    default void decided(String verdict) {}
}
