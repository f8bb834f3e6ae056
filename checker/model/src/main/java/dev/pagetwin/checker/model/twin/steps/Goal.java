package dev.pagetwin.checker.model.twin.steps;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A task that takes several steps, such as swapping a page out. A run asks for the next step again and again, and may
 * take other steps in between. The goals that {@link #then} and {@link #firstSteps} return keep state, and so can be
 * used only once.
 */
@FunctionalInterface
public interface Goal {
    /** The goal that needs no step. */
    Goal REACHED = _ -> null;

    /** An enabled step towards the goal; null if it is reached, or cannot be reached from this state. */
    @Nullable
    Op next(Machine m);

    /** A goal that takes this goal's steps until it has none, and from then on those of {@code other}. */
    default Goal then(Goal other) {
        AtomicBoolean reached = new AtomicBoolean();
        return m -> {
            Op op = reached.get() ? null : next(m);
            reached.set(op == null);
            return op == null ? other.next(m) : op;
        };
    }

    /** Only the first step of this goal. */
    default Goal once() {
        return firstSteps(1);
    }

    /** At most so many steps of this goal. */
    default Goal firstSteps(int steps) {
        AtomicInteger asked = new AtomicInteger();
        return m -> asked.incrementAndGet() > steps ? null : next(m);
    }
}
