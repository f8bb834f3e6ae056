package dev.pagetwin.checker.model.explore.engine;

/**
 * The first violations found while one slice expands one level. A state is given by its position in the level, and the
 * lowest position wins, so the result does not depend on the number of slices. There are three kinds:
 *
 * <ul>
 *   <li>A bad state violates an invariant. The expansion of the slice stops at once, since states are expanded in
 *       order.
 *   <li>A bad step is a transition that violates a property. Its trace is one step longer than that of a bad state, so
 *       the expansion goes on in case the level has a bad state too.
 *   <li>A stalled state violates a progress property.
 * </ul>
 */
final class Violations {
    private static final long NONE = Long.MAX_VALUE;

    private boolean stop;
    private long state = NONE;

    /** The position of the state from which the first bad step starts. */
    private long step = NONE;

    private long stalled = NONE;

    /** The index of that step among the state's transitions. */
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

    /** Whether a position that this class has returned stands for a violation. */
    static boolean isSome(long position) {
        return position != NONE;
    }
}
