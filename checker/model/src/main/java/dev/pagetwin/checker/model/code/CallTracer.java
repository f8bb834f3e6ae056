package dev.pagetwin.checker.model.code;

import dev.pagetwin.checker.model.guard.StepListener;
import dev.pagetwin.impl.Kernel;
import java.util.function.IntSupplier;

/** Records the calls between one kernel and its design. Call {@link #start} and {@link #stop} around each step. */
public interface CallTracer extends StepListener {
    /** Each level includes those before it. */
    enum Level {
        NOTHING,
        /** Hooks and services, with their arguments and results. */
        CALLS,
        /** The source lines of service calls, and the fields that change. This copies the fields around each hook. */
        DETAILS,
        /** The checker's queries after the step. */
        DETAILS_AND_QUERIES
    }

    Kernel boot();

    /** Sets what counts the hardware events of the running step. */
    void countEventsBy(IntSupplier counter);

    void start(Level level);

    TracedStep stop();
}
