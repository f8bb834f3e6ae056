package dev.pagetwin.checker.engine;

import dev.pagetwin.checker.stop.Stop;

/**
 * The first violations in a search level. A violating state ends the level immediately: chunks are dispatched in order,
 * so all earlier ones are already running and the earliest violation is still found. A violating transition gives a
 * trace one step longer, so the level continues in case it also contains a violating state.
 */
final class Violations {
    private static final long NONE = Long.MAX_VALUE;

    private final Stop wanted;
    private volatile boolean stop;
    private volatile boolean cut;
    private long state = NONE;
    private long step = NONE;
    private int ordinal;

    /** For a search that cannot be cancelled. */
    Violations() {
        this(Stop.NEVER);
    }

    /** @param wanted the cancellation signal */
    Violations(Stop wanted) {
        this.wanted = wanted;
    }

    synchronized void badState(long position) {
        state = Math.min(state, position);
        stop = true;
    }

    synchronized void badStep(long position, int successor) {
        if (position < step || position == step && successor < ordinal) {
            step = position;
            ordinal = successor;
        }
    }

    /** Discards the recorded violations. */
    synchronized void clear() {
        stop = false;
        state = NONE;
        step = NONE;
    }

    boolean isStopped() {
        return stop;
    }

    /**
     * Whether the level is abandoned because of cancellation. After a violating transition the level always completes,
     * to establish that the trace is a shortest one.
     */
    boolean isCut() {
        if (wanted.requested() && !cut) {
            synchronized (this) {
                cut = step == NONE;
            }
        }
        return cut;
    }

    synchronized long state() {
        return state;
    }

    synchronized long step() {
        return step;
    }

    synchronized int ordinal() {
        return ordinal;
    }

    static boolean isSome(long position) {
        return position != NONE;
    }
}
