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
final class FirstViolations {
    /** The position that stands for no violation. Every real position is lower. */
    static final long NONE = Long.MAX_VALUE;

    private long badStatePosition = NONE;

    // The first bad step: the state from which it starts, and its index among that state's transitions.
    private long badStepParentPosition = NONE;
    private int badStepOrdinal;

    private long stalledStatePosition = NONE;

    void recordBadState(long position) {
        badStatePosition = Math.min(badStatePosition, position);
    }

    void recordBadStep(long parentPosition, int ordinal) {
        boolean isEarlierInSameState = parentPosition == badStepParentPosition && ordinal < badStepOrdinal;
        if (parentPosition < badStepParentPosition || isEarlierInSameState) {
            badStepParentPosition = parentPosition;
            badStepOrdinal = ordinal;
        }
    }

    void recordStalledState(long position) {
        stalledStatePosition = Math.min(stalledStatePosition, position);
    }

    /** Discards the recorded violations. */
    void clear() {
        badStatePosition = NONE;
        badStepParentPosition = NONE;
        stalledStatePosition = NONE;
    }

    boolean hasBadState() {
        return badStatePosition != NONE;
    }

    boolean hasBadStep() {
        return badStepParentPosition != NONE;
    }

    boolean hasBadStateOrStep() {
        return hasBadState() || hasBadStep();
    }

    boolean hasStalledState() {
        return stalledStatePosition != NONE;
    }

    long badStatePosition() {
        return badStatePosition;
    }

    long badStepParentPosition() {
        return badStepParentPosition;
    }

    int badStepOrdinal() {
        return badStepOrdinal;
    }

    long stalledStatePosition() {
        return stalledStatePosition;
    }
}
