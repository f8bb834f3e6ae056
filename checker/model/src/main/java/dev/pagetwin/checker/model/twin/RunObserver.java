package dev.pagetwin.checker.model.twin;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.monitor.BlockChange;
import dev.pagetwin.spec.op.Op;

/** Is told what happens in the run of a {@link Twin}, so that it can measure coverage. */
public interface RunObserver {
    RunObserver NONE = (_, _, _) -> {};

    /** The specification took a step from this state, or rejected it. */
    void onStep(Machine before, Op op, Result result);

    default void onPreconditionHits(String property, long reached) {}

    default void onContpteBlockChanges(BlockChange change, long times) {}

    /** The design has passed this step, but by another legal choice than the reference implementation's. */
    default void onDesignChoice(Op op) {}

    default void onReviewNeeded(String monitor) {}

    default void onConditionChecked(String condition, boolean holds) {}
}
