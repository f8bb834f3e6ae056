package dev.pagetwin.checker.model.twin;

import dev.pagetwin.checker.model.code.DesignScope;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.monitor.BlockChange;
import dev.pagetwin.spec.op.Op;

/** Is told what happens in the run of a {@link Twin}, so that it can measure coverage. */
public interface RunObserver {
    /** Ignores all events. */
    RunObserver NONE = (_, _, _) -> {};

    /** The specification took a step from this state, or rejected it. */
    void onStep(Machine before, Op op, Result result);

    /** Reports how often the precondition of an invariant or monitor was met. */
    default void onPreconditionHits(String property, long reached) {}

    /** Reports how often a contpte block changed in this way, such as by folding or unfolding. */
    default void onContpteBlockChanges(BlockChange change, long times) {}

    /** The design has passed this step, but by another legal choice than the reference implementation's. */
    default void onDesignChoice(Op op) {}

    /** A step has broken a monitor that only asks for review. */
    default void onReviewNeeded(String monitor) {}

    /** Reports whether one of {@link DesignScope#conditionsToReach} holds after a step. */
    default void onConditionChecked(String condition, boolean holds) {}
}
