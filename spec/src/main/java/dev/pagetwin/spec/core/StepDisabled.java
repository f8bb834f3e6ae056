package dev.pagetwin.spec.core;

import org.checkerframework.checker.nullness.qual.Nullable;

/** Thrown by a step of a core that may not run in this state. */
public final class StepDisabled extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** A search meets millions of disabled steps, so they share one exception without a stack trace. */
    private static final StepDisabled INSTANCE = new StepDisabled();

    private StepDisabled() {
        super(
                "the step may not run in this state",
                null,
                /* enableSuppression= */ false,
                /* writableStackTrace= */ false);
    }

    /** Disables the step unless the precondition holds. */
    static void require(boolean precondition) {
        if (!precondition) {
            throw INSTANCE;
        }
    }

    /** Returns the value, and disables the step if there is none. */
    static <T extends Object> T required(@Nullable T value) {
        if (value == null) {
            throw INSTANCE;
        }
        return value;
    }
}
