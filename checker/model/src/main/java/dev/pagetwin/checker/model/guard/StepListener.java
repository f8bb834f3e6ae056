package dev.pagetwin.checker.model.guard;

import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.function.Supplier;

/** Hears when a step begins and ends, so that a trace can leave out the checker's calls between steps. */
public interface StepListener {
    StepListener NONE = new StepListener() {};

    default void stepBegins() {}

    /** Not called if it throws. */
    default void stepEnds() {}

    /** Hardware has made a PTE young, and perhaps dirty, for another CPU. */
    default void hardwareMarks(MmId mm, Va va, boolean dirty) {}

    /** {@code lock} names the lock that another CPU holds, with the line that has tried it. */
    default void lockIsBusy(Supplier<String> lock) {}
}
