package dev.pagetwin.checker.design.guard;

import dev.pagetwin.checker.model.guard.CodeOrigin;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.stream.Stream;

/**
 * The only wait of a design (the implementation under test) that really takes time. A design runs in one thread, and a
 * reentrant lock is unavailable only if another thread holds it. Such a lock must therefore be in a static field, and
 * a parallel run of the search is using it.
 */
final class StaticLockWait {
    /**
     * A lock in a static field counts as abandoned after this many idle samples. A sample is idle if the lock is held
     * although no thread is running the design's code. One idle sample is not enough, since the design's code may start
     * or end between the check of the lock and the check of the threads.
     */
    private static final int IDLE_SAMPLES_UNTIL_ABANDONED = 100;

    private static final int SAMPLE_MILLIS = 10;

    private StaticLockWait() {}

    /**
     * Takes the lock, or ends the test if the run that holds the lock has abandoned it. {@link #runsHook} names this
     * method in a string.
     */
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
