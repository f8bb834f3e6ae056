package dev.pagetwin.checker.model.guard;

import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.function.Supplier;

/**
 * Hears when the implementation begins and ends a step, and what another CPU does meanwhile. The checker also calls a
 * design's methods between steps, to read its state. With this listener, a trace of the design can leave those out.
 */
public interface StepListener {
    /** Ignores the steps. */
    StepListener NONE = new StepListener() {};

    /** The implementation is about to run a step. */
    default void stepBegins() {}

    /** The implementation has returned from the step. Not called if it throws. */
    default void stepEnds() {}

    /** Hardware has made a PTE young, and perhaps dirty, for another CPU. */
    default void hardwareMarks(MmId mm, Va va, boolean dirty) {}

    /** A trylock fails, since another CPU holds the lock. {@code lock} names it, with the line that has tried it. */
    default void lockIsBusy(Supplier<String> lock) {}
}
