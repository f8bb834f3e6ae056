package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.checker.common.stop.Stop;

/** Counted in trials rather than time, so results are the same on every host. {@code stop} keeps the best so far. */
public record ShrinkBudget(long trials, Stop stop) {
    /** Enough for runs of a few hundred steps. */
    public static final ShrinkBudget DEFAULT = new ShrinkBudget(100_000);

    public ShrinkBudget(long trials) {
        this(trials, Stop.NEVER);
    }

    /** @throws IllegalArgumentException if {@code trials} is below 1 */
    public ShrinkBudget {
        if (trials < 1) {
            throw new IllegalArgumentException(trials + " trials");
        }
    }

    public ShrinkBudget withStop(Stop earlier) {
        return new ShrinkBudget(trials, earlier);
    }
}
