package dev.pagetwin.checker.model.random;

import dev.pagetwin.checker.common.stop.Stop;
import java.time.Duration;

/**
 * The budget of a random search. A step limit gives reproducible results; a time limit does not.
 *
 * @param deadlineNanos the {@link System#nanoTime} at which time is up, or {@link Long#MAX_VALUE} for no limit. Work
 *     that has begun, such as a round of batches, is still finished
 * @param pauseAt no batch begins at this run or later. Unlike a step limit, a pause cuts no run short
 */
public record Limit(long steps, long deadlineNanos, Stop stop, long pauseAt) {
    public static Limit ofSteps(long steps) {
        return new Limit(steps, Long.MAX_VALUE, Stop.NEVER, Long.MAX_VALUE);
    }

    public static Limit ofTime(Duration time) {
        return new Limit(Long.MAX_VALUE, System.nanoTime() + time.toNanos(), Stop.NEVER, Long.MAX_VALUE);
    }

    public Limit withStopSignal(Stop earlier) {
        return new Limit(steps, deadlineNanos, earlier, pauseAt);
    }

    public Limit pausingAt(long run) {
        return new Limit(steps, deadlineNanos, stop, run);
    }

    public boolean isReached(long stepsDone) {
        if (stepsDone >= steps || stop.shouldStop()) {
            return true;
        }
        boolean hasDeadline = deadlineNanos != Long.MAX_VALUE;
        return hasDeadline && System.nanoTime() - deadlineNanos >= 0;
    }
}
