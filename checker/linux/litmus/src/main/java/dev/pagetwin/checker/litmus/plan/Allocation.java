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
 * free frame or slot. A plan tries just one of them, usually the lowest that fits, so that a test has few runs.
 *
 * <p>Each method gets a function that makes the operation for a candidate frame or slot. The lower half of the frames
 * is NUMA node 0, and the upper half is node 1.
 *
 * <p>A plan lists the operations of the specification that Linux takes for a call. Below, {@code m} is the model's
 * state. This file builds plans with these combinators of {@link Plans}:
 *
 * <ul>
 *   <li>{@code take(op)} runs an operation. It waits if a lock is held, and cannot run if the operation is rejected
 *       for another reason.
 *   <li>{@code NEVER} cannot run.
 *   <li>{@code sequence(a, b)} runs {@code a} and then {@code b}.
 *   <li>{@code given(m -> plan)} builds a plan only when it is reached, from the state at that time.
 *   <li>{@code orFailing(a, b)} runs {@code a}. If the test injects allocation failures, it also explores
 *       {@code b}, the failing case.
 *   <li>{@code lacks(feature)} ends the call as unsupported by the model.
 * </ul>
 */
public final class Allocation {
    /**
     * The reasons for rejecting an operation that depend on the candidate frame or slot. After one of these, the search
     * tries the next candidate.
     */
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
        IntBinaryOperator upwards = (folios, attempt) -> attempt;
        return search(order, upwards, wanted, operation);
    }

    /**
     * Takes the operation with the first aligned, free frame that is wanted and suitable.
     *
     * @param numbering decides the direction of the search. Memory is divided into aligned blocks of the folio's size.
     *     Given the number of blocks and the number of earlier attempts, it returns the index of the block to try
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
     * <p>The search runs down from the highest frames. A swapped-out page has probably just left one of the lowest
     * frames. If it came back there, the frame's stale tags could be mistaken for restored tags. The search starts at a
     * different frame for each slot, so the final state does not depend on which slot is read first.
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
        // An operation with a null page stands for a failed allocation.
        return orFailing(folio(/* order= */ 0, operation::apply), sequence(take(operation.apply(null)), afterFailure));
    }

    /**
     * Whether a slot lies in the area that small folios prefer. As in Linux, small folios keep away from the slots of
     * large folios.
     */
    static boolean isForSmallFolios(Machine m, SlotId slot) {
        return slot.index() >= firstSlot(m, /* order= */ 0);
    }

    /**
     * Where the search for slots begins. If the machine has large folios, the search for a small folio begins in the
     * upper half.
     */
    private static int firstSlot(Machine m, int order) {
        int largestOrder = m.bounds().order();
        if (order != 0 || largestOrder <= 0) {
            return 0;
        }
        int half = m.bounds().slots() / 2;
        int largestFolio = 1 << largestOrder;
        return half / largestFolio * largestFolio; // rounded down to whole folios
    }

    /** Takes an operation that allocates the slots of a folio. Not enabled if swap is full. */
    static Plan slots(int order, Function<SlotId, Op> operation) {
        return slots(order, /* place= */ 0, operation);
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
            int firstToTry = firstSlot(m, order);
            // Only the search for a small page starts above 0.
            if (firstToTry > 0) {
                firstToTry += place % (slots - firstToTry);
            }
            for (int tried = 0; tried + (1 << order) <= slots; tried += 1 << order) {
                SlotId slot = SlotId.of((firstToTry + tried) % slots);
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

    /** Whether the swap device has only one slot, so that a single page fills it. */
    static boolean hasOneSlot(Machine m) {
        return m.bounds().slots() == 1;
    }
}
