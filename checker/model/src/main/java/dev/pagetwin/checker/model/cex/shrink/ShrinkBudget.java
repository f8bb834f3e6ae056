package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.checker.common.stop.Stop;

/**
 * The work limit for shrinking. Counted in trials rather than time, so results are the same on every host.
 *
 * @param trials the maximum number of runs, at least 1
 * @param stop cancels shrinking, which then returns its best result so far
 */
public record ShrinkBudget(long trials, Stop stop) {
    /** Enough for runs of a few hundred steps. */
    public static final ShrinkBudget DEFAULT = new ShrinkBudget(100_000);

    /** A budget without cancellation. */
    public ShrinkBudget(long trials) {
        this(trials, Stop.NEVER);
    }

    /** @throws IllegalArgumentException if {@code trials} is below 1 */
    public ShrinkBudget {
        if (trials < 1) {
            throw new IllegalArgumentException(trials + " trials");
        }
    }

    /** A copy with this cancellation signal. */
    public ShrinkBudget withStop(Stop earlier) {
        return new ShrinkBudget(trials, earlier);
    }
}
