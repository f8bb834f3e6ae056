package dev.pagetwin.checker.litmus.plan;

import static dev.pagetwin.checker.litmus.plan.Plans.NEVER;
import static dev.pagetwin.checker.litmus.plan.Plans.given;
import static dev.pagetwin.checker.litmus.plan.Plans.lacks;
import static dev.pagetwin.checker.litmus.plan.Plans.orFailing;
import static dev.pagetwin.checker.litmus.plan.Plans.sequence;
import static dev.pagetwin.checker.litmus.plan.Plans.take;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import java.util.EnumSet;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.IntBinaryOperator;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Chooses the page frames and swap slots that the operations of a {@link Plan} allocate. The specification allows any
 * free frame or slot. A plan takes just one, usually the lowest that fits, so that a test has few runs.
 *
 * <p>Each method gets a function that makes the operation for a candidate frame or slot. The lower half of the frames
 * is NUMA node 0, and the upper half is node 1.
 */
public final class Allocation {
    /** The rejections that concern only the candidate frame or slot, so that the search goes on with the next. */
    private static final Set<Rejection> UNSUITABLE =
            EnumSet.of(Rejection.PAGE_IN_USE, Rejection.NOT_TAGGABLE, Rejection.HOLDS_TAGS, Rejection.SLOT_IN_USE);

    private Allocation() {}

    /** The NUMA node of a frame: 0 or 1. */
    public static int nodeOf(Machine m, Pfn page) {
        return 2 * page.index() / m.bounds().pages();
    }

    /** Takes an operation that allocates a folio on node 0, where the processes run. */
    static Plan folio(int order, Function<Pfn, Op> operation) {
        return folio(order, (m, page) -> nodeOf(m, page) == 0, operation);
    }

    static Plan folio(int order, BiPredicate<Machine, Pfn> wanted, Function<Pfn, Op> operation) {
        return search(order, (folios, attempt) -> attempt, wanted, operation);
    }

    /**
     * Takes the operation with the first aligned, free frame that is wanted and suitable.
     *
     * @param numbering gives the index of the aligned block to try, from the number of blocks and of earlier attempts
     */
    private static Plan search(
            int order, IntBinaryOperator numbering, BiPredicate<Machine, Pfn> wanted, Function<Pfn, Op> operation) {
        return given(m -> {
            int folios = m.bounds().pages() >> order;
            for (int i = 0; i < folios; i++) {
                Pfn page = Pfn.of(numbering.applyAsInt(folios, i) << order);
                if (m.free(page) && wanted.test(m, page) && isSuitable(operation.apply(page), m)) {
                    return take(operation.apply(page));
                }
            }
            return lacks("a free folio of order " + order);
        });
    }

    /**
     * Takes an operation that allocates a folio on node 0 for a read from swap.
     *
     * <p>The search runs down from the highest frames. The lowest are those that the page has just left, and their
     * stale tags would pass for restored ones. Each slot starts at another frame, so the order of the reads does not
     * show in the state.
     */
    static Plan forSwapRead(SlotId slot, int order, Function<Pfn, Op> operation) {
        IntBinaryOperator downwards = (folios, attempt) -> {
            int highestOnNode0 = (folios + 1) / 2 - 1;
            int start = highestOnNode0 - (slot.index() >> order);
            return Math.floorMod(start - attempt, folios);
        };
        return search(order, downwards, (m, page) -> nodeOf(m, page) == 0, operation);
    }

    /** Takes an operation that allocates one page. If that fails by injection, {@code afterFailure} follows. */
    static Plan page(Function<@Nullable Pfn, Op> operation, Plan afterFailure) {
        return orFailing(folio(0, operation::apply), sequence(take(operation.apply(null)), afterFailure));
    }

    /**
     * Whether a slot is among those that small folios prefer. As in Linux, they keep away from the slots of large
     * folios.
     */
    static boolean isForSmallFolios(Machine m, SlotId slot) {
        return slot.index() >= firstSlot(m, 0);
    }

    /** Where the search for slots begins. If the machine has large folios, small ones begin in the upper half. */
    private static int firstSlot(Machine m, int order) {
        int largestOrder = m.bounds().order();
        if (order != 0 || largestOrder <= 0) {
            return 0;
        }
        int half = m.bounds().slots() / 2;
        return (half >> largestOrder) << largestOrder;
    }

    /** Takes an operation that allocates the slots of a folio. Not enabled if swap is full. */
    static Plan slots(int order, Function<SlotId, Op> operation) {
        return slots(order, 0, operation);
    }

    /**
     * Takes an operation that allocates the slots of a folio. Not enabled if swap is full.
     *
     * @param place shifts the start of the search for a small page. Callers pass its address, so that neighbouring
     *     pages get adjacent slots
     */
    static Plan slots(int order, int place, Function<SlotId, Op> operation) {
        return given(m -> {
            int slots = m.bounds().slots();
            int first = firstSlot(m, order);
            if (first > 0) {
                first += place % (slots - first);
            }
            for (int tried = 0; tried + (1 << order) <= slots; tried += 1 << order) {
                SlotId slot = SlotId.of((first + tried) % slots);
                if (m.slot(slot).state() == SlotState.FREE && isSuitable(operation.apply(slot), m)) {
                    return take(operation.apply(slot));
                }
            }
            return NEVER;
        });
    }

    private static boolean isSuitable(Op op, Machine m) {
        Rejection rejection = op.guard(m);
        return rejection == null || !UNSUITABLE.contains(rejection);
    }

    /** Whether swap is the device of one slot, which a single page fills. */
    static boolean hasOneSlot(Machine m) {
        return m.bounds().slots() == 1;
    }
}
