package dev.pagetwin.checker.model.twin.steps;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A task of several steps, such as a swap-out. A run may take other steps in between. The goals of {@link #then} and
 * {@link #firstSteps} keep state, and so can be used only once.
 */
@FunctionalInterface
public interface Goal {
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

    default Goal once() {
        return firstSteps(1);
    }

    default Goal firstSteps(int steps) {
        AtomicInteger asked = new AtomicInteger();
        return m -> asked.incrementAndGet() > steps ? null : next(m);
    }
}
