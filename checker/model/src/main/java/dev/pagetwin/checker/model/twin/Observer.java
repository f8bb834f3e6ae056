package dev.pagetwin.checker.model.twin;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.monitor.BlockChange;
import dev.pagetwin.spec.op.Op;

/** Receives the events of a {@link Twin} run, to measure coverage. */
public interface Observer {
    /** Ignores all events. */
    Observer NONE = (before, op, result) -> {};

    /** The specification took a step from this state, or rejected it. */
    void stepped(Machine before, Op op, Result result);

    /** Reports how often a property's precondition was met. */
    default void judged(String property, long reached) {}

    /** Reports how often a contpte block changed in this way, such as by folding or unfolding. */
    default void changed(BlockChange change, long times) {}

    /** A design kept its promises in this step, but by another choice than the reference's. */
    default void differed(Op op) {}

    /** A step has broken a monitor that only asks for review. */
    default void needsReview(String monitor) {}

    /** Reports whether one of {@link Design#sometimes} holds after a step. */
    default void sometimes(String condition, boolean holds) {}
}
