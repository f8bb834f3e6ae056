package dev.pagetwin.checker.design.guard;

import dev.pagetwin.checker.model.guard.CodeOrigin;
import dev.pagetwin.checker.model.guard.HangDetector;
import dev.pagetwin.checker.model.guard.LockRules;
import dev.pagetwin.checker.model.guard.LockRules.LockAcquisition;
import dev.pagetwin.checker.model.guard.StepGuard;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Tracks the locks that one instance of a Java design takes, and checks them against the {@link LockRules}: a hook (a
 * method of the design that the kernel calls) must return with no lock held, and locks must be taken in one order.
 *
 * <p>The checker runs each step inside {@link #runGuarded}, which stores this object in a thread-local variable. The
 * design's rewritten code reports its locking to the static methods, which pass the reports on to the object in that
 * variable. Outside a step they do nothing, because the checker's own queries of the design do not stand for kernel
 * code.
 *
 * <p>There are two kinds of lock: explicit locks from {@code java.util.concurrent}, and the monitors of
 * {@code synchronized}. The exit from a monitor is not reported. Instead, the JVM is asked which monitors are still
 * held.
 */
public final class JavaLocks implements StepGuard {
    private static final ThreadLocal<@Nullable JavaLocks> IN_STEP = new ThreadLocal<>();

    private final LockRules rules;
    private final UnaryOperator<Object> wholeLock;

    /**
     * A lock, compared by identity.
     *
     * @param monitor whether this stands for the object's monitor, and not for the object as a {@code Lock}. The two
     *     are separate locks
     */
    public record Key(Object object, boolean monitor) {
        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Key key && key.object == object && key.monitor == monitor;
        }

        @Override
        public int hashCode() {
            return System.identityHashCode(object);
        }
    }

    /**
     * @param names names a lock as the design's author would
     * @param wholeLock gives the same object for both halves of a read-write lock, and any other lock unchanged
     */
    public JavaLocks(Function<Key, String> names, UnaryOperator<Object> wholeLock) {
        this.rules = new LockRules(taken -> names.apply((Key) taken.lock()) + " at " + taken.place());
        this.wholeLock = wholeLock;
    }

    public LockRules rules() {
        return rules;
    }

    /**
     * Runs a step, in which the locks that this thread takes belong to this design. Returns its result.
     *
     * @throws LockRules.Violation if a lock is held afterwards. This can happen despite {@link #hookReturns}: a hook of
     *     pagetwin's own base class may call a method that the design overrides, and that method may leave a lock held
     */
    @Override
    public long runGuarded(LongSupplier step) {
        // Start with no lock held, even if the previous step was aborted.
        rules.releaseIf(taken -> true);
        IN_STEP.set(this);
        try {
            long result = step.getAsLong();
            dropExitedMonitors();
            rules.requireNoneHeld();
            return result;
        } finally {
            IN_STEP.set(null);
        }
    }

    /** Forgets the monitors that this thread no longer holds. Asking the JVM also covers an exit by an exception. */
    private void dropExitedMonitors() {
        rules.releaseIf(taken -> taken.lock() instanceof Key key && key.monitor() && !Thread.holdsLock(key.object()));
    }

    private void acquire(LockAcquisition taken, boolean waits) {
        dropExitedMonitors();
        try {
            rules.acquire(taken, waits);
        } catch (LockRules.Violation violation) {
            throw HangDetector.abort(violation);
        }
    }

    // ---- for the design's rewritten classes

    /** Called before the design tries a lock of the JDK. Returns whether the try must fail. */
    public static boolean mustTrylockFail(Object lock, String place) {
        JavaLocks locks = IN_STEP.get();
        if (locks == null) {
            return false;
        }
        locks.dropExitedMonitors();
        Key key = new Key(locks.wholeLock.apply(lock), /* monitor= */ false);
        return locks.rules.isBusy(new LockAcquisition(key, place, /* shared= */ false));
    }

    /**
     * Called when the design has taken a lock of the JDK.
     *
     * @param shared whether the lock was taken for reading
     * @param waits false for a trylock, which cannot deadlock
     */
    public static void reportLocked(Object lock, String place, boolean shared, boolean waits) {
        JavaLocks locks = IN_STEP.get();
        if (locks != null) {
            Key key = new Key(locks.wholeLock.apply(lock), /* monitor= */ false);
            boolean isForReading = shared || lock instanceof ReentrantReadWriteLock.ReadLock;
            locks.acquire(new LockAcquisition(key, place, isForReading), waits);
        }
    }

    /** Called when the design has released a lock of the JDK. */
    public static void reportUnlocked(Object lock) {
        JavaLocks locks = IN_STEP.get();
        if (locks != null) {
            locks.dropExitedMonitors();
            locks.rules.release(new Key(locks.wholeLock.apply(lock), /* monitor= */ false));
        }
    }

    /** Called before a {@code synchronized} block, and at the start of a {@code synchronized} method. */
    public static void entersMonitor(@Nullable Object object, String place) {
        JavaLocks locks = IN_STEP.get();
        if (locks != null && object != null) {
            Key key = new Key(object, /* monitor= */ true);
            locks.dropExitedMonitors();
            // Monitors are reentrant, so only the first entry counts.
            if (!locks.rules.holds(key)) {
                locks.acquire(new LockAcquisition(key, place, /* shared= */ false), /* waits= */ true);
            }
        }
    }

    /**
     * Called before the return of a method that has the signature of a hook. Checks that no explicit lock is held,
     * unless the design has called the method itself. Monitors do not matter, since the JVM releases them.
     *
     * @throws RuntimeException if the kernel has called the method, and a lock is held
     */
    public static void hookReturns() {
        JavaLocks locks = IN_STEP.get();
        if (locks == null || !locks.rules.holdsAny(JavaLocks::isExplicit) || isCalledByDesign()) {
            return;
        }
        try {
            locks.rules.releaseIf(taken -> !isExplicit(taken));
            locks.rules.requireNoneHeld();
        } catch (LockRules.Violation violation) {
            throw HangDetector.abort(violation);
        }
    }

    private static boolean isExplicit(LockAcquisition taken) {
        return taken.lock() instanceof Key key && !key.monitor();
    }

    /**
     * Whether the returning method was called by the user's code. The stack then has at least two frames of the user's
     * code.
     */
    private static boolean isCalledByDesign() {
        long userFrames = StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE)
                .walk(frames -> frames.filter(frame -> CodeOrigin.isInDesign(frame.getDeclaringClass()))
                        .limit(2)
                        .count());
        return userFrames > 1;
    }
}
