package dev.pagetwin.checker.model.twin.cleanup;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import java.util.EnumSet;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Chooses free frames or swap slots, as an allocator does: the first free number from a cursor on. */
public final class Placement {
    /** If the specification rejects a step for one of these reasons, it may accept it with another frame or slot. */
    private static final Set<Rejection> TRY_ANOTHER = EnumSet.of(
            Rejection.PAGE_IN_USE,
            Rejection.NOT_TAGGABLE,
            Rejection.HOLDS_TAGS,
            Rejection.SLOT_IN_USE,
            Rejection.SWAP_NOT_ON,
            Rejection.HIGHER_PRIORITY_DEVICE_HAS_ROOM);

    private final int count;
    private final int stride;
    private int cursor;

    /**
     * @param stride how far the cursor moves after each choice. With 0, a freed number is reused at once. With a power
     *     of two, successive numbers have the same low bits, which exposes code that drops the high bits
     */
    public Placement(int count, int first, int stride) {
        this.count = count;
        this.cursor = first;
        this.stride = stride;
    }

    /** Tries each aligned group of 2^order, and returns the first step that is accepted and allowed, or null. */
    @Nullable
    Op choose(Machine m, int order, IntPredicate isFree, IntFunction<Op> step, Predicate<Op> allowed) {
        int groups = count >> order;
        for (int i = 0; i < groups; i++) {
            int group = ((cursor >> order) + i) % groups;
            int first = group << order;
            if (!isFree.test(first)) {
                continue;
            }
            Op op = step.apply(first);
            Rejection rejection = op.guard(m);
            if (rejection == null && allowed.test(op)) {
                cursor = Math.floorMod(cursor + stride, count);
                return op;
            }
            if (rejection != null && !TRY_ANOTHER.contains(rejection)) {
                return null;
            }
        }
        return null;
    }
}
