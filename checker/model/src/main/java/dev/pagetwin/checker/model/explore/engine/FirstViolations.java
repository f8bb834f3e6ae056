package dev.pagetwin.checker.model.explore.engine;

/**
 * The violations at the lowest position in a level, so that the result does not depend on the threads. A thread stops
 * at a bad state, because its remaining states have higher positions. It goes on after a bad step, because a bad state
 * in the same level would give a shorter trace. A stalled state cannot make progress.
 */
final class FirstViolations {
    /** Every real position is lower. */
    static final long NONE = Long.MAX_VALUE;

    private long badStatePosition = NONE;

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
