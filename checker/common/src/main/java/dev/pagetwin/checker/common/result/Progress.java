package dev.pagetwin.checker.common.result;

import java.util.concurrent.atomic.AtomicLong;

@FunctionalInterface
public interface Progress {
    Progress NONE = (_, _, _) -> {};

    /**
     * @param steps the work done so far, in any unit, such as steps or time
     * @param max the total work in the same unit, or 0 if that is unknown
     */
    void at(String activity, long steps, long max);

    /**
     * Maps one stage to the range {@code from} to {@code to} per cent. The percentage never falls, even if the limit
     * grows.
     */
    default Progress between(int from, int to) {
        AtomicLong reached = new AtomicLong(from);
        return (activity, steps, max) -> {
            long percent = from + (max <= 0 ? 0 : (long) ((to - from) * Math.min(1, (double) steps / max)));
            at(activity, reached.accumulateAndGet(percent, Math::max), 100);
        };
    }

    /** Receives a line that the work has printed. It stays on the screen. */
    default void line(String text) {}

    /** Receives the verdict once neither the remaining work nor a later interrupt can change it. */
    default void decided(String verdict) {}
}
