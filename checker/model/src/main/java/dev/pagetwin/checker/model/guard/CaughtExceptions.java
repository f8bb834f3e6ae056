package dev.pagetwin.checker.model.guard;

import dev.pagetwin.checker.common.stop.Unsupported;
import java.lang.reflect.InvocationTargetException;
import java.util.Objects;

/**
 * Finds the real failure behind an exception of the code under test, which may only wrap it, may come from aborting an
 * endless loop, or may be pagetwin's fault.
 */
public final class CaughtExceptions {
    private CaughtExceptions() {}

    /**
     * A catch block that handles a design's failure must call this first.
     *
     * @throws Unsupported if the design has met a limit of pagetwin
     * @throws OutOfMemoryError unless the code under test asked for one huge allocation: pagetwin may have filled the
     *     heap
     */
    public static Throwable findRealFailure(Throwable e) {
        // The reason for an abort is the real failure, even if the design has turned it into another exception.
        Throwable abortReason = HangDetector.endAbort();
        Throwable failure = Objects.requireNonNullElse(abortReason, e);
        if (failure instanceof InvocationTargetException) {
            failure = Objects.requireNonNullElse(failure.getCause(), failure);
        }
        // Throws only if the failure is an Unsupported, which means a limit of pagetwin and not a bug of the design.
        Unsupported.rethrow(failure);
        if (failure instanceof OutOfMemoryError error && !isHugeAllocation(error)) {
            throw error;
        }
        // Remember the source line now, because a later throw of the same exception may have no stack trace.
        ThrowSites.remember(failure);
        return failure;
    }

    /** Assumed if the error comes from the code under test, and most of the heap is free afterwards. */
    private static boolean isHugeAllocation(OutOfMemoryError error) {
        // The JVM gives a stack trace only to the first few OutOfMemoryErrors. An error without a trace is blamed on
        // the code under test if that code has earlier thrown an error with the same text.
        boolean isFromTestedCode = ThrowSites.find(error) != null;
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
     * Throws even a checked exception unchanged. The return type only lets a caller write {@code throw rethrow(e)}.
     *
     * @throws E always
     */
    @SuppressWarnings("unchecked") // the cast is erased
    public static <E extends Throwable> RuntimeException rethrow(Throwable e) throws E {
        throw (E) e;
    }
}
