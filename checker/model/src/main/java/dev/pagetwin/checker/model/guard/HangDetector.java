package dev.pagetwin.checker.model.guard;

import dev.pagetwin.impl.Geometry;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Aborts an endless loop in a <em>design</em>, the user's class under test. A <em>hook</em> is a method of the design
 * that pagetwin's model of the kernel calls.
 *
 * <p>Each step of a test has a budget of work, which grows with the size of the modelled machine. The design's bytecode
 * is instrumented to call {@link #count} before each return and backward jump, which costs one unit of the budget. It
 * also calls {@link #allocate} before it creates a one-dimensional array. No clock is involved, so the verdict does not
 * depend on the speed or the load of the computer.
 *
 * <p>When the budget is used up, the detector throws. The design cannot swallow that exception: each further loop and
 * return throws it again, until pagetwin has {@linkplain CaughtExceptions#findRealFailure caught} it. Each thread has
 * its own detector.
 */
public final class HangDetector {
    private static final long MIN_BUDGET = 1_000_000;
    private static final long MAX_BUDGET = 200_000_000;

    /** A step may visit each granule (the bytes that share a tag) of each page. */
    private static final int BUDGET_PER_GRANULE = 32;

    /** A step may also run two nested loops over all pages. */
    private static final int BUDGET_PER_PAIR_OF_PAGES = 4;

    /** A new array costs one unit for this many elements. */
    private static final int ELEMENTS_PER_UNIT = 64;

    /** What a message says in place of a hook's name or line, if the stack does not show it. */
    static final String UNKNOWN_HOOK = "a hook";

    private static final ThreadLocal<@Nullable HangDetector> OF_THREAD = new ThreadLocal<>();

    /**
     * The thread that has loaded this class. Its detector is in a static field, which is much faster to read than a
     * thread-local variable.
     */
    private static final Thread FIRST_THREAD = Thread.currentThread();

    private static final HangDetector OF_FIRST_THREAD = new HangDetector();

    /** What is left of the step's budget. Negative if it is used up, or if an abort is in progress. */
    private long remainingBudget = MIN_BUDGET;

    /** The whole budget of the current step. */
    private long budget = MIN_BUDGET;

    /** The reason for the abort in progress, or null. */
    private @Nullable Throwable pendingAbort;

    private HangDetector() {}

    /** Aborts a hook that does not return, or that misbehaves in another way, such as by allocating too much. */
    public static final class Hang extends AssertionError {
        private static final long serialVersionUID = 1L;

        Hang(String message) {
            super(message);
        }
    }

    private static HangDetector ofThread() {
        if (Thread.currentThread() == FIRST_THREAD) {
            return OF_FIRST_THREAD;
        }
        HangDetector detector = OF_THREAD.get();
        if (detector == null) {
            detector = new HangDetector();
            OF_THREAD.set(detector);
        }
        return detector;
    }

    /** Resets the budget for code that runs outside any step, such as the design's constructor. */
    public static void resetBudget() {
        ofThread().reset(MIN_BUDGET);
    }

    /** Resets the budget for a new step on a machine of this size. */
    public static void resetBudget(Geometry geometry) {
        // A page may be in a frame or in a swap slot.
        long pages = (long) geometry.slots() + geometry.frames();
        long perPage = (long) BUDGET_PER_GRANULE * geometry.granules() + BUDGET_PER_PAIR_OF_PAGES * pages;
        ofThread().reset(Math.min(MIN_BUDGET + pages * perPage, MAX_BUDGET));
    }

    private void reset(long newBudget) {
        budget = newBudget;
        remainingBudget = newBudget;
        pendingAbort = null;
    }

    /**
     * Called by instrumented code before each return and backward jump.
     *
     * @throws Hang if the budget is used up. If the hook was aborted before, that abort's reason is thrown instead
     */
    public static void count() {
        boolean isBudgetUsedUp = ofThread().chargeAndCheckExceeded(1);
        if (isBudgetUsedUp) {
            throw abortAsHang();
        }
    }

    /**
     * Takes the cost of a slow call from the budget. If this uses the budget up, the design's next loop or return
     * throws.
     */
    public static void charge(int units) {
        ofThread().remainingBudget -= units;
    }

    /**
     * Called by instrumented code before it creates an array, so that a huge allocation fails in the same way whatever
     * the size of the heap.
     *
     * @throws Hang if the budget is used up. If the hook was aborted before, that abort's reason is thrown instead
     */
    public static void allocate(int elements) {
        if (elements < ELEMENTS_PER_UNIT) {
            return;
        }
        boolean isBudgetUsedUp = ofThread().chargeAndCheckExceeded(elements / ELEMENTS_PER_UNIT);
        if (isBudgetUsedUp) {
            throw abortAsFailure("allocates too much memory");
        }
    }

    private boolean chargeAndCheckExceeded(int units) {
        remainingBudget -= units;
        return remainingBudget < 0;
    }

    /** Aborts a hook that would run or wait for ever. Always throws, like {@link #abort}. */
    public static RuntimeException abortAsHang() {
        return abort(new Hang("does not return from " + runningHookName()));
    }

    /**
     * Aborts a hook that misbehaves in another way than by hanging. Always throws, like {@link #abort}.
     *
     * @param problem what the hook does. "allocates too much memory" gives a message such as "allocates too much memory
     *     in swapRestore"
     */
    public static RuntimeException abortAsFailure(String problem) {
        return abort(new Hang(problem + " in " + runningHookName()));
    }

    /**
     * Throws the reason. If this step was aborted before, throws the earlier reason instead. Never returns; the return
     * type only lets a caller write {@code throw abort(...)}.
     *
     * @throws RuntimeException always. The reason is thrown unchanged, so it may also be an error or a checked
     *     exception
     */
    public static RuntimeException abort(Throwable reason) {
        HangDetector detector = ofThread();
        Throwable first = Objects.requireNonNullElse(detector.pendingAbort, reason);
        detector.pendingAbort = first;
        // A negative budget makes every further count() throw again.
        detector.remainingBudget = -1;
        throw CaughtExceptions.rethrow(first);
    }

    /** Ends the abort in progress, refills the budget, and returns the abort's reason; null if there was no abort. */
    static @Nullable Throwable endAbort() {
        HangDetector detector = ofThread();
        Throwable reason = detector.pendingAbort;
        detector.reset(detector.budget);
        return reason;
    }

    /**
     * The name of the design's outermost method on the stack. If the design is not on the stack, names the outermost
     * method of the reference implementation, pagetwin's own model of the kernel.
     */
    private static String runningHookName() {
        String designMethod = null;
        String implementationMethod = null;
        // The trace lists the innermost frame first, so the last match is the outermost.
        for (StackTraceElement frame : new Throwable().getStackTrace()) {
            if (CodeOrigin.isInDesign(frame)) {
                designMethod = frame.getMethodName();
            } else if (CodeOrigin.isInImplementation(frame)) {
                implementationMethod = frame.getMethodName() + " in " + frame.getFileName();
            }
        }
        if (designMethod != null) {
            return designMethod;
        }
        return implementationMethod != null ? implementationMethod : UNKNOWN_HOOK;
    }
}
