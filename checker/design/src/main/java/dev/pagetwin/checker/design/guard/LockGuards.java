package dev.pagetwin.checker.design.guard;

import dev.pagetwin.checker.model.guard.CodeOrigin;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.concurrent.locks.StampedLock;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Guards the JDK's locks, and reports to {@link JavaLocks}. A design runs in one thread, so nobody could release a lock
 * that it waits for: such a call goes to {@link WaitGuards#hangOrTimeOut}, except as {@link StaticLockWait} says.
 */
final class LockGuards {
    static final List<CallGuard> GUARDS = List.of(
            new CallGuard(Lock.class, "lock|lockInterruptibly|tryLock", LockGuards::lock),
            new CallGuard(Lock.class, "unlock", LockGuards::unlock),
            new CallGuard(
                    StampedLock.class,
                    "(read|write|try(Read|Write))Lock.*|(unlock|tryUnlock|tryConvert).*",
                    LockGuards::callStampedLock));

    private LockGuards() {}

    /** The result is ignored if the guarded method is void. */
    private static @Nullable Object lock(GuardedCall call) throws Throwable {
        if (isTrylock(call) && JavaLocks.mustTrylockFail(call.receiver(), call.place())) {
            return Boolean.FALSE;
        }
        Object acquired = takeWithoutBlocking(call);
        if (!Boolean.FALSE.equals(acquired)) {
            JavaLocks.reportLocked(call.receiver(), call.place(), /* shared= */ false, /* waits= */ !isTrylock(call));
        }
        return acquired;
    }

    private static @Nullable Object takeWithoutBlocking(GuardedCall call) throws Throwable {
        Lock lock = (Lock) call.receiver();
        boolean neverBlocks = call.method().getName().equals("tryLock") && !call.hasTimeout();
        // If the design's own call could block, use tryLock() in its place.
        boolean acquired = neverBlocks ? Boolean.TRUE.equals(call.proceed()) : lock.tryLock();
        if (!acquired && lock instanceof ReentrantLock) {
            // Only another thread can hold a reentrant lock against us: it is static, and a parallel run is using it.
            StaticLockWait.waitForOtherRun(lock);
            return true;
        }
        if (acquired || neverBlocks) {
            return acquired;
        }
        return WaitGuards.hangOrTimeOut(call);
    }

    private static @Nullable Object unlock(GuardedCall call) throws Throwable {
        Object result = call.proceed();
        JavaLocks.reportUnlocked(call.receiver());
        return result;
    }

    /** Learns what a call has done by comparing the lock's hold count before and after it. */
    private static @Nullable Object callStampedLock(GuardedCall call) throws Throwable {
        StampedLock lock = (StampedLock) call.receiver();
        if (call.method().getName().matches("try(Read|Write)Lock") && JavaLocks.mustTrylockFail(lock, call.place())) {
            // A stamp of zero means that the try has failed.
            return 0L;
        }
        int holdsBefore = holdCount(lock);
        Object stamp = wouldBlock(lock, call) ? WaitGuards.hangOrTimeOut(call) : call.proceed();
        if (holdCount(lock) > holdsBefore) {
            JavaLocks.reportLocked(lock, call.place(), lock.isReadLocked(), /* waits= */ !isTrylock(call));
        } else if (holdCount(lock) < holdsBefore) {
            JavaLocks.reportUnlocked(lock);
        }
        return stamp;
    }

    private static boolean wouldBlock(StampedLock lock, GuardedCall call) {
        String name = call.method().getName();
        boolean reads = name.startsWith("readLock") || (name.equals("tryReadLock") && call.hasTimeout());
        if (reads) {
            return lock.isWriteLocked();
        }
        boolean writes = name.startsWith("writeLock") || (name.equals("tryWriteLock") && call.hasTimeout());
        return writes && (lock.isWriteLocked() || lock.isReadLocked());
    }

    private static int holdCount(StampedLock lock) {
        return lock.isWriteLocked() ? 1 : lock.getReadLockCount();
    }

    /** A trylock cannot deadlock, even if it has a timeout. */
    private static boolean isTrylock(GuardedCall call) {
        return call.method().getName().startsWith("try");
    }

    /** Waits for a static lock that a parallel run of the search holds. No other wait of a design takes real time. */
    private static final class StaticLockWait {
        /**
         * A sample is idle if the lock is held while no thread runs the design. One is not enough, since the design's
         * code may start or end between the two checks.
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
}
