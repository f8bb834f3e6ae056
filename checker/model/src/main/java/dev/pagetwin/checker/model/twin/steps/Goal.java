package dev.pagetwin.checker.model.twin.steps;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Something that takes several steps, such as swapping a page out. Other steps may come between them. */
@FunctionalInterface
public interface Goal {
    Goal REACHED = m -> null;

    /** An enabled step towards the goal; null if it is reached, or cannot be reached from this state. */
    @Nullable
    Op next(Machine m);

    /** This goal, and the other as soon as this one has no step. */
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
