package dev.pagetwin.checker.model.twin;

import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.Lock;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Detects hangs in a user's design by counting its loop iterations and method calls in each step. */
public final class HangDetector {
    /** The base limit per step. Each swap slot adds {@link #OF_SLOT}, since a design may scan them all. */
    private static final int MAX = 1_000_000;

    private static final int OF_SLOT = 16;

    private static final ThreadLocal<@Nullable HangDetector> OF_THREAD = new ThreadLocal<>();

    private long left = MAX;

    private HangDetector() {}

    /** Aborts a step that hangs. */
    static final class Hang extends AssertionError {
        private static final long serialVersionUID = 1L;

        private Hang(String hook) {
            super("does not return from " + hook);
        }
    }

    private static HangDetector ofThread() {
        HangDetector own = OF_THREAD.get();
        if (own == null) {
            own = new HangDetector();
            OF_THREAD.set(own);
        }
        return own;
    }

    /** Resets the limit for a new step in a kernel with this many swap slots. */
    public static void begin(int slots) {
        ofThread().left = MAX + (long) OF_SLOT * slots;
    }

    /**
     * Called by instrumented code on method entry and before each backward jump.
     *
     * @throws Hang if the design has used up its budget of calls and backward jumps
     */
    public static void count() {
        if (--ofThread().left < 0) {
            begin(0);
            throw new Hang(hook());
        }
    }

    /**
     * Replaces a blocking acquire of a {@link Lock} or {@link Semaphore}. Runs are single-threaded, so blocking would
     * deadlock.
     *
     * @throws Hang if the lock is not available
     */
    public static void lock(Object lock) {
        if (!(lock instanceof Lock mutex ? mutex.tryLock() : ((Semaphore) lock).tryAcquire())) {
            throw new Hang(hook());
        }
    }

    /** The name of the design's hook that is executing. */
    private static String hook() {
        String hook = "a hook";
        for (StackTraceElement frame : new Throwable().getStackTrace()) {
            if (Thrown.isForeign(frame)) {
                hook = frame.getMethodName();
            } else if (frame.getClassName().equals(Binding.class.getName())) {
                break;
            }
        }
        return hook;
    }
}
