package dev.pagetwin.checker.model.explore.engine;

/**
 * Remembers the first violation of each kind in one level of a breadth-first search. A state is identified by its
 * <em>position</em>, its number within the level. The first violation is the one at the lowest position, so the result
 * does not depend on how the level is divided among threads. There are three kinds:
 *
 * <ul>
 *   <li>A <em>bad state</em> violates an invariant. A thread that finds one stops at once, because its remaining states
 *       have higher positions.
 *   <li>A <em>bad step</em> leads from a state of the level to a successor, and violates a property on the way. A
 *       thread that finds one goes on, because a bad state in the same level would give a trace that is one step
 *       shorter.
 *   <li>A <em>stalled state</em> cannot make progress, as in a deadlock.
 * </ul>
 */
final class FirstViolations {
    /** The position that stands for no violation. Every real position is lower. */
    static final long NONE = Long.MAX_VALUE;

    private long badStatePosition = NONE;

    // The first bad step: the state from which it starts (its parent), and its index among the steps from that state.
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
