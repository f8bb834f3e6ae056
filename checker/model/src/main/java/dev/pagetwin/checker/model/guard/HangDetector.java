package dev.pagetwin.checker.model.guard;

import dev.pagetwin.impl.Geometry;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Aborts an endless loop in a design. Its instrumented bytecode spends a budget of work in each step, so the verdict
 * does not depend on the computer's speed or load. The design cannot swallow the exception: each further loop and
 * return throws it again, until pagetwin has caught it. Each thread has its own detector.
 */
public final class HangDetector {
    private static final long MIN_BUDGET = 1_000_000;
    private static final long MAX_BUDGET = 200_000_000;

    /** A step may visit each granule of each page. */
    private static final int BUDGET_PER_GRANULE = 32;

    /** A step may also run two nested loops over all pages. */
    private static final int BUDGET_PER_PAIR_OF_PAGES = 4;

    private static final int ELEMENTS_PER_UNIT = 64;

    static final String UNKNOWN_HOOK = "a hook";

    private static final ThreadLocal<@Nullable HangDetector> OF_THREAD = new ThreadLocal<>();

    /** This thread's detector is in a static field, which is much faster to read than a thread-local variable. */
    private static final Thread FIRST_THREAD = Thread.currentThread();

    private static final HangDetector OF_FIRST_THREAD = new HangDetector();

    /** Negative if it is used up, or if an abort is in progress. */
    private long remainingBudget = MIN_BUDGET;

    private long budget = MIN_BUDGET;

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

    public static void resetBudget() {
        ofThread().reset(MIN_BUDGET);
    }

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

    /** If this uses the budget up, the design's next loop or return throws. */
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

    /** Always throws, like {@link #abort}. */
    public static RuntimeException abortAsHang() {
        return abort(new Hang("does not return from " + runningHookName()));
    }

    /** Always throws. {@code problem} is a phrase such as "allocates too much memory". */
    public static RuntimeException abortAsFailure(String problem) {
        return abort(new Hang(problem + " in " + runningHookName()));
    }

    /**
     * Throws the step's first reason to abort. The return type only lets a caller write {@code throw abort(...)}.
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

    static @Nullable Throwable endAbort() {
        HangDetector detector = ofThread();
        Throwable reason = detector.pendingAbort;
        detector.reset(detector.budget);
        return reason;
    }

    /** The outermost method of the design on the stack, or else of the reference implementation. */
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
