package dev.pagetwin.checker.design.guard;

import dev.pagetwin.checker.model.guard.CodeOrigin;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.stream.Stream;

/** Waits for a static lock that a parallel run of the search holds. No other wait of a design takes real time. */
final class StaticLockWait {
    /**
     * A sample is idle if the lock is held while no thread runs the design. One is not enough, since the design's code
     * may start or end between the two checks.
     */
    private static final int IDLE_SAMPLES_UNTIL_ABANDONED = 100;

    private static final int SAMPLE_MILLIS = 10;

    private StaticLockWait() {}

    /** Ends the test if the lock is abandoned. {@link #runsHook} names this method in a string. */
    static void waitForOtherRun(Lock lock) throws InterruptedException {
        int idleSamples = 0;
        while (!lock.tryLock(SAMPLE_MILLIS, TimeUnit.MILLISECONDS)) {
            if (Thread.getAllStackTraces().values().stream().noneMatch(StaticLockWait::runsHook)) {
                idleSamples++;
            }
            if (idleSamples == IDLE_SAMPLES_UNTIL_ABANDONED) {
                throw NondeterminismGuards.refuse(
                        "another run has left a static lock held; keep all state in instance fields");
            }
        }
    }

    /** Whether a thread with this stack is running the user's code, and is not itself waiting for a static lock. */
    private static boolean runsHook(StackTraceElement[] stack) {
        return Stream.of(stack).anyMatch(CodeOrigin::isInDesign)
                && Stream.of(stack).noneMatch(frame -> frame.getMethodName().equals("waitForOtherRun"));
    }
}
