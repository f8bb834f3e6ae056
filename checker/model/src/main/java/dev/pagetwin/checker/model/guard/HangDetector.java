package dev.pagetwin.checker.model.guard;

import dev.pagetwin.impl.Geometry;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Aborts a hook that would not return. A step has a budget of loop iterations, calls and array elements, so no clock is
 * involved. The design cannot catch an abort for good: its every loop and return throws it again, until the checker has
 * {@linkplain Thrown#caught caught} it.
 */
public final class HangDetector {
    private static final long MIN_BUDGET = 1_000_000;
    private static final long MAX_BUDGET = 200_000_000;

    /** A step and its checks may visit each granule of each page, and search all pages for each page. */
    private static final int PER_GRANULE = 32;

    private static final int PER_PAIR_OF_PAGES = 4;
    private static final int ELEMENTS_PER_COUNT = 64;

    private static final ThreadLocal<@Nullable HangDetector> OF_THREAD = new ThreadLocal<>();

    /** Most searches have one thread, which finds its detector here in a fraction of the time. */
    private static final Thread FIRST_THREAD = Thread.currentThread();

    private static final HangDetector OF_FIRST_THREAD = new HangDetector();

    private long left = MIN_BUDGET;
    private long budget = MIN_BUDGET;
    private @Nullable Throwable pendingAbort;

    private HangDetector() {}

    /** Aborts a hook that does not return. */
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
        HangDetector own = OF_THREAD.get();
        if (own == null) {
            own = new HangDetector();
            OF_THREAD.set(own);
        }
        return own;
    }

    /** Resets the budget for code that runs without a kernel, such as a constructor. */
    public static void begin() {
        ofThread().reset(MIN_BUDGET);
    }

    /** Resets the budget for a new step in a kernel of this size. */
    public static void begin(Geometry geometry) {
        long pages = (long) geometry.slots() + geometry.frames();
        long perPage = (long) PER_GRANULE * geometry.granules() + PER_PAIR_OF_PAGES * pages;
        ofThread().reset(Math.min(MIN_BUDGET + pages * perPage, MAX_BUDGET));
    }

    private void reset(long newBudget) {
        budget = newBudget;
        left = newBudget;
        pendingAbort = null;
    }

    /**
     * Called by instrumented code before each return and backward jump.
     *
     * @throws RuntimeException or an error, if the budget is used up or the hook was aborted
     */
    public static void count() {
        if (ofThread().exceedsBudget(1)) {
            throw hang();
        }
    }

    /** Takes the cost of a slow call from the budget. The design's next loop or return notices if that is used up. */
    public static void charge(int counts) {
        ofThread().left -= counts;
    }

    /**
     * Called by instrumented code before it creates an array, so that the size of the heap decides no verdict.
     *
     * @throws RuntimeException or an error, if the budget is used up or the hook was aborted
     */
    public static void allocate(int elements) {
        if (elements >= ELEMENTS_PER_COUNT && ofThread().exceedsBudget(elements / ELEMENTS_PER_COUNT)) {
            throw fail("allocates too much memory in");
        }
    }

    private boolean exceedsBudget(int counts) {
        left -= counts;
        return left < 0;
    }

    /** Aborts a hook that would run or wait for ever. */
    public static RuntimeException hang() {
        return fail("does not return from");
    }

    /** Aborts the hook as a failure. The hook's name is appended to {@code deed}. */
    public static RuntimeException fail(String deed) {
        return abort(new Hang(deed + " " + hook()));
    }

    /**
     * Throws the reason, or that of an earlier abort of this step. Never returns: the result lets a caller write
     * {@code throw}.
     *
     * @throws RuntimeException or whatever else the reason is
     */
    public static RuntimeException abort(Throwable reason) {
        HangDetector own = ofThread();
        Throwable first = Objects.requireNonNullElse(own.pendingAbort, reason);
        own.pendingAbort = first;
        own.left = -1;
        throw Thrown.rethrow(first);
    }

    /** Ends the abort in progress and returns its reason; null if there is none. */
    static @Nullable Throwable endAbort() {
        HangDetector own = ofThread();
        Throwable reason = own.pendingAbort;
        own.reset(own.budget);
        return reason;
    }

    /** The name of the design's outermost method that is executing, or else of the reference implementation's. */
    private static String hook() {
        String hook = null;
        String step = "a hook";
        for (StackTraceElement frame : new Throwable().getStackTrace()) {
            if (Thrown.isForeign(frame)) {
                hook = frame.getMethodName();
            } else if (Thrown.isOfImplementation(frame)) {
                step = frame.getMethodName() + " in " + frame.getFileName();
            }
        }
        return hook == null ? step : hook;
    }
}
