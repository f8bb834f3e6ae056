package dev.pagetwin.checker.design.guard;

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
 * Checks the locks of one design instance against {@link LockRules}. The rewritten bytecode calls the static methods,
 * which do nothing outside {@link #runGuarded}: at boot, in a bulk call, and in the trials at load time other than
 * those with a failing trylock. Monitor exits are not reported; this class asks the JVM which are still held.
 */
public final class JavaLocks implements StepGuard {
    /** The tracker for the step that this thread is running; null between steps. */
    private static final ThreadLocal<@Nullable JavaLocks> IN_STEP = new ThreadLocal<>();

    private final LockRules rules;
    private final UnaryOperator<Object> identityOfLock;

    /** A lock, compared by identity. One object can have both a monitor and an explicit lock. */
    public record Key(Object object, boolean monitor) {
        public static Key explicit(Object object) {
            return new Key(object, /* monitor= */ false);
        }

        public static Key monitorOf(Object object) {
            return new Key(object, /* monitor= */ true);
        }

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
     * @param identityOfLock maps the read half and the write half of a read-write lock to the same object, and any
     *     other lock to itself
     */
    public JavaLocks(Function<Key, String> names, UnaryOperator<Object> identityOfLock) {
        this.rules = new LockRules(taken -> names.apply((Key) taken.lock()) + " at " + taken.place());
        this.identityOfLock = identityOfLock;
    }

    public LockRules rules() {
        return rules;
    }

    /**
     * @throws LockRules.Violation if a lock is still held afterwards. This covers the hooks that the design inherits
     *     from pagetwin, which do not call {@link #hookReturns}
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

    /** Asking the JVM also covers an exit by an exception. */
    private void dropExitedMonitors() {
        rules.releaseIf(taken -> taken.lock() instanceof Key key && key.monitor() && !Thread.holdsLock(key.object()));
    }

    private Key keyOfExplicitLock(Object lock) {
        return Key.explicit(identityOfLock.apply(lock));
    }

    private void acquire(LockAcquisition taken, boolean waits) {
        dropExitedMonitors();
        try {
            rules.acquire(taken, waits);
        } catch (LockRules.Violation violation) {
            throw HangDetector.abort(violation);
        }
    }

    // ---- called by LockGuards and by the design's rewritten bytecode. A "place" is a file and line of the design.

    /** True if the test pretends that another CPU holds the lock. */
    public static boolean mustTrylockFail(Object lock, String place) {
        JavaLocks locks = IN_STEP.get();
        if (locks == null) {
            return false;
        }
        locks.dropExitedMonitors();
        Key key = locks.keyOfExplicitLock(lock);
        return locks.rules.decideWhetherTrylockFails(new LockAcquisition(key, place, /* shared= */ false));
    }

    /** {@code waits} is false for a trylock, which cannot deadlock. */
    public static void reportLocked(Object lock, String place, boolean shared, boolean waits) {
        JavaLocks locks = IN_STEP.get();
        if (locks != null) {
            Key key = locks.keyOfExplicitLock(lock);
            boolean isForReading = shared || lock instanceof ReentrantReadWriteLock.ReadLock;
            locks.acquire(new LockAcquisition(key, place, isForReading), waits);
        }
    }

    public static void reportUnlocked(Object lock) {
        JavaLocks locks = IN_STEP.get();
        if (locks != null) {
            locks.dropExitedMonitors();
            locks.rules.release(locks.keyOfExplicitLock(lock));
        }
    }

    /** Called before a {@code synchronized} block, and at the start of a {@code synchronized} method. */
    public static void entersMonitor(@Nullable Object object, String place) {
        JavaLocks locks = IN_STEP.get();
        if (locks != null && object != null) {
            Key key = Key.monitorOf(object);
            locks.dropExitedMonitors();
            // Monitors are reentrant, so only the first entry counts.
            if (!locks.rules.holds(key)) {
                locks.acquire(new LockAcquisition(key, place, /* shared= */ false), /* waits= */ true);
            }
        }
    }

    /** @throws RuntimeException if the kernel has called the hook, and a lock is held */
    public static void hookReturns() {
        JavaLocks locks = IN_STEP.get();
        if (locks == null || !locks.rules.holdsAny(JavaLocks::isExplicit)) {
            return;
        }
        if (isCalledByDesign()) {
            // The design has called its own hook, and the calling method may still release the lock.
            return;
        }
        try {
            // The JVM releases the monitors, so the message must not name one.
            locks.rules.releaseIf(taken -> !isExplicit(taken));
            locks.rules.requireNoneHeld();
        } catch (LockRules.Violation violation) {
            throw HangDetector.abort(violation);
        }
    }

    private static boolean isExplicit(LockAcquisition taken) {
        return taken.lock() instanceof Key key && !key.monitor();
    }

    /** True if the stack has at least two frames of the user's code. */
    private static boolean isCalledByDesign() {
        long userFrames = StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE)
                .walk(frames -> frames.filter(frame -> ClassOrigin.isInDesign(frame.getDeclaringClass()))
                        .limit(2)
                        .count());
        return userFrames > 1;
    }
}
