package dev.pagetwin.checker.model.guard;

import dev.pagetwin.checker.common.stop.Unsupported;
import java.lang.reflect.InvocationTargetException;
import java.util.Objects;

/**
 * Finds the real failure behind an exception that has come out of the code under test, which is a user's
 * <em>design</em> or pagetwin's reference implementation. The exception may be a wrapper, may follow from an aborted
 * endless loop, or may only show a limit of pagetwin.
 */
public final class CaughtExceptions {
    private CaughtExceptions() {}

    /**
     * Returns the failure behind something that a design's code has thrown. Every catch block around a design's code
     * calls this first.
     *
     * @throws Unsupported if the design has met a limit of pagetwin
     * @throws OutOfMemoryError if the heap is full, which need not be the design's doing
     */
    public static Throwable findRealFailure(Throwable e) {
        // The HangDetector aborts an endless loop by throwing into it. If it has done so, the hang is the real failure,
        // whatever has arrived here. Otherwise endAbort() returns null.
        Throwable failure = Objects.requireNonNullElse(HangDetector.endAbort(), e);
        if (failure instanceof InvocationTargetException) {
            failure = Objects.requireNonNullElse(failure.getCause(), failure);
        }
        // Unsupported means a limit of pagetwin, and not a failure of the design. Only that exception is rethrown here.
        Unsupported.rethrow(failure);
        if (failure instanceof OutOfMemoryError error && !isHugeAllocation(error)) {
            throw error;
        }
        // Remember the source line now, because a later throw of the same exception may have no stack trace.
        ThrowSites.remember(failure);
        return failure;
    }

    /**
     * Whether the error comes from one huge allocation of the design or the implementation, and not from a heap that
     * the search has filled. That is assumed if most of the heap is free afterwards. The JVM gives a stack trace only
     * to the first few of these errors. A later error is blamed on the same code if a line is known for its text.
     */
    private static boolean isHugeAllocation(OutOfMemoryError error) {
        boolean hasNoStackTrace = error.getStackTrace().length == 0;
        boolean isFromTestedCode = hasNoStackTrace
                ? ThrowSites.findByText(ExceptionText.stableText(error)) != null
                : ThrowSites.isThrownByTestedCode(error);
        // The heap may only look full because of garbage.
        if (isFromTestedCode && !isHeapMostlyFree()) {
            System.gc();
        }
        return isFromTestedCode && isHeapMostlyFree();
    }

    private static boolean isHeapMostlyFree() {
        Runtime runtime = Runtime.getRuntime();
        return runtime.totalMemory() - runtime.freeMemory() < runtime.maxMemory() / 2;
    }

    /**
     * Throws anything unchanged, even a checked exception. Never returns; the return type only lets a caller write
     * {@code throw rethrow(e)}.
     *
     * @throws E always
     */
    @SuppressWarnings("unchecked") // the cast is erased
    public static <E extends Throwable> RuntimeException rethrow(Throwable e) throws E {
        throw (E) e;
    }
}
