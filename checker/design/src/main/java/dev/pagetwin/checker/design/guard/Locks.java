package dev.pagetwin.checker.design.guard;

import java.util.List;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.StampedLock;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The methods of the JDK's locks. {@link Waits} keeps them from blocking, and {@link JavaLocks} gets what they take and
 * release.
 */
final class Locks {
    static final List<CallGuard> GUARDS = List.of(
            new CallGuard(Lock.class, "lock|lockInterruptibly|tryLock", Locks::lock),
            new CallGuard(Lock.class, "unlock", Locks::unlock),
            new CallGuard(
                    StampedLock.class,
                    "(read|write|try(Read|Write))Lock.*|(unlock|tryUnlock|tryConvert).*",
                    Locks::changeStamped));

    private Locks() {}

    private static @Nullable Object lock(GuardedCall call) throws Throwable {
        if (!waits(call) && JavaLocks.isBusy(call.receiver(), call.place())) {
            return Boolean.FALSE;
        }
        Object acquired = Waits.lock(call);
        if (!Boolean.FALSE.equals(acquired)) {
            JavaLocks.locked(call.receiver(), call.place(), /* shared= */ false, waits(call));
        }
        return acquired;
    }

    private static @Nullable Object unlock(GuardedCall call) throws Throwable {
        Object result = call.proceed();
        JavaLocks.unlocked(call.receiver());
        return result;
    }

    /** A stamped lock has many methods, so its state before and after the call says what that has done. */
    private static @Nullable Object changeStamped(GuardedCall call) throws Throwable {
        StampedLock lock = (StampedLock) call.receiver();
        if (call.method().getName().matches("try(Read|Write)Lock") && JavaLocks.isBusy(lock, call.place())) {
            return 0L;
        }
        int holdsBefore = holds(lock);
        Object stamp = Waits.blocks(lock, call) ? Waits.block(call) : call.proceed();
        if (holds(lock) > holdsBefore) {
            JavaLocks.locked(lock, call.place(), lock.isReadLocked(), waits(call));
        } else if (holds(lock) < holdsBefore) {
            JavaLocks.unlocked(lock);
        }
        return stamp;
    }

    private static int holds(StampedLock lock) {
        return lock.isWriteLocked() ? 1 : lock.getReadLockCount();
    }

    /** A try with a timeout ends too, so it cannot deadlock either. */
    private static boolean waits(GuardedCall call) {
        return !call.method().getName().startsWith("try");
    }
}
