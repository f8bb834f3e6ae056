package dev.pagetwin.checker.design.guard;

import java.util.List;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.concurrent.locks.StampedLock;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The guards for the methods of the JDK's locks. Each guard makes the call without blocking (see {@link WaitGuards}),
 * and reports to {@link JavaLocks} what it has taken or released. A trylock fails if the test says that another CPU
 * holds the lock.
 */
final class LockGuards {
    static final List<CallGuard> GUARDS = List.of(
            new CallGuard(Lock.class, "lock|lockInterruptibly|tryLock", LockGuards::lock),
            new CallGuard(Lock.class, "unlock", LockGuards::unlock),
            new CallGuard(
                    StampedLock.class,
                    "(read|write|try(Read|Write))Lock.*|(unlock|tryUnlock|tryConvert).*",
                    LockGuards::changeStamped));

    private LockGuards() {}

    private static @Nullable Object lock(GuardedCall call) throws Throwable {
        if (!waitsWithoutLimit(call) && JavaLocks.mustTrylockFail(call.receiver(), call.place())) {
            return Boolean.FALSE;
        }
        Object acquired = takeWithoutBlocking(call);
        if (!Boolean.FALSE.equals(acquired)) {
            JavaLocks.reportLocked(call.receiver(), call.place(), /* shared= */ false, waitsWithoutLimit(call));
        }
        return acquired;
    }

    /** Takes a {@link Lock}, and returns whether that succeeded. */
    private static @Nullable Object takeWithoutBlocking(GuardedCall call) throws Throwable {
        Lock lock = (Lock) call.receiver();
        boolean onlyTries = call.method().getName().equals("tryLock") && !call.hasTimeout();
        boolean acquired = onlyTries ? Boolean.TRUE.equals(call.proceed()) : lock.tryLock();
        if (!acquired && lock instanceof ReentrantLock) {
            StaticLockWait.waitForOtherRun(lock);
            return true;
        }
        if (acquired || onlyTries) {
            return acquired;
        }
        return WaitGuards.hangOrTimeOut(call);
    }

    private static @Nullable Object unlock(GuardedCall call) throws Throwable {
        Object result = call.proceed();
        JavaLocks.reportUnlocked(call.receiver());
        return result;
    }

    /**
     * Guards any method of a stamped lock. There are many, so the lock's hold count before and after the call tells
     * whether it has taken or released the lock.
     */
    private static @Nullable Object changeStamped(GuardedCall call) throws Throwable {
        StampedLock lock = (StampedLock) call.receiver();
        if (call.method().getName().matches("try(Read|Write)Lock") && JavaLocks.mustTrylockFail(lock, call.place())) {
            // A stamp of zero means that the try has failed.
            return 0L;
        }
        int holdsBefore = holdCount(lock);
        Object stamp = wouldBlock(lock, call) ? WaitGuards.hangOrTimeOut(call) : call.proceed();
        if (holdCount(lock) > holdsBefore) {
            JavaLocks.reportLocked(lock, call.place(), lock.isReadLocked(), waitsWithoutLimit(call));
        } else if (holdCount(lock) < holdsBefore) {
            JavaLocks.reportUnlocked(lock);
        }
        return stamp;
    }

    /** Whether a call of a stamped lock would wait. */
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

    /**
     * Whether the call would wait for ever for the lock. A try, even with a timeout, does not, and so cannot deadlock.
     */
    private static boolean waitsWithoutLimit(GuardedCall call) {
        return !call.method().getName().startsWith("try");
    }
}
