package dev.pagetwin.checker.model.explore.engine;

/**
 * The first violations in one slice of a search level. A violating state ends the slice's expansion at once, since
 * states are expanded in order. A violating transition gives a
 * trace one step longer, so the level continues in case it also contains a violating state.
 */
final class Violations {
    private static final long NONE = Long.MAX_VALUE;

    private boolean stop;
    private long state = NONE;
    private long step = NONE;
    private long stalled = NONE;
    private int ordinal;

    void badState(long position) {
        state = Math.min(state, position);
        stop = true;
    }

    void badStep(long position, int successor) {
        if (position < step || position == step && successor < ordinal) {
            step = position;
            ordinal = successor;
        }
    }

    void stalledState(long position) {
        stalled = Math.min(stalled, position);
    }

    long stalled() {
        return stalled;
    }

    /** Discards the recorded violations. */
    void clear() {
        stop = false;
        stalled = NONE;
        state = NONE;
        step = NONE;
    }

    boolean isStopped() {
        return stop;
    }

    long state() {
        return state;
    }

    long step() {
        return step;
    }

    int ordinal() {
        return ordinal;
    }

    static boolean isSome(long position) {
        return position != NONE;
    }
}
