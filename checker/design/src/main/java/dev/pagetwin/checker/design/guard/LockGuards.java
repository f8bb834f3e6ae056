package dev.pagetwin.checker.design.guard;

import java.util.List;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.concurrent.locks.StampedLock;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The guards for the methods of the JDK's locks. A guard is code that runs in place of such a method, when a user's
 * design (the implementation under test) calls it. Each guard reports to {@link JavaLocks} which lock was taken or
 * released, so that the order of locking can be checked.
 *
 * <p>A design runs in one thread, so nobody could release a lock that it waits for. A call that would block therefore
 * goes to {@link WaitGuards#hangOrTimeOut}, which reports a hang, or lets a call with a timeout time out at once. The
 * exception is a static {@link ReentrantLock} that a parallel run holds: see {@link StaticLockWait}. A test can also
 * pretend that another CPU holds a lock, and a trylock then fails.
 */
final class LockGuards {
    /** Each string is a regular expression for the names of the guarded methods. */
    static final List<CallGuard> GUARDS = List.of(
            new CallGuard(Lock.class, "lock|lockInterruptibly|tryLock", LockGuards::lock),
            new CallGuard(Lock.class, "unlock", LockGuards::unlock),
            new CallGuard(
                    StampedLock.class,
                    "(read|write|try(Read|Write))Lock.*|(unlock|tryUnlock|tryConvert).*",
                    LockGuards::callStampedLock));

    private LockGuards() {}

    /** Guards the methods that take a {@link Lock}. The result is ignored if the guarded method is void. */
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

    /** Takes a {@link Lock} if possible. Returns false if a {@code tryLock} has failed or timed out. */
    private static @Nullable Object takeWithoutBlocking(GuardedCall call) throws Throwable {
        Lock lock = (Lock) call.receiver();
        boolean neverBlocks = call.method().getName().equals("tryLock") && !call.hasTimeout();
        // If the design's own call could block, use tryLock() in its place.
        boolean acquired = neverBlocks ? Boolean.TRUE.equals(call.proceed()) : lock.tryLock();
        if (!acquired && lock instanceof ReentrantLock) {
            // A reentrant lock is unavailable only if another thread holds it. So the lock is in a static field, and a
            // parallel run of the design is using it. This is the only case in which a guard really waits.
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

    /**
     * Guards the many methods that take, release or convert a {@link StampedLock}. To learn what a call has done, this
     * guard compares the lock's hold count before and after the call.
     */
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

    /** Whether the method's name begins with "try". Such a call cannot deadlock, even if it has a timeout. */
    private static boolean isTrylock(GuardedCall call) {
        return call.method().getName().startsWith("try");
    }
}
