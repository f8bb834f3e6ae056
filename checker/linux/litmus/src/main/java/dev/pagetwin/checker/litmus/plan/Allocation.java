package dev.pagetwin.checker.litmus.plan;

import static dev.pagetwin.checker.litmus.plan.Plans.CANNOT_RUN;
import static dev.pagetwin.checker.litmus.plan.Plans.orInjectedFailure;
import static dev.pagetwin.checker.litmus.plan.Plans.runOp;
import static dev.pagetwin.checker.litmus.plan.Plans.sequence;
import static dev.pagetwin.checker.litmus.plan.Plans.unsupported;
import static dev.pagetwin.checker.litmus.plan.Plans.withState;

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
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Chooses the page frames and swap slots that operations of the specification allocate during a litmus test. The
 * specification allows any free frame or slot. This class picks just one, usually the lowest that fits, so that a test
 * has few runs.
 *
 * <p>Each {@code with...} method gets a function that makes the operation for a candidate frame or slot. It returns a
 * {@link Plan}, which searches for a candidate when the test reaches that point, and then runs the operation.
 * {@code withState}, {@code runOp} and the other combinators come from {@link Plans}. {@code m} is always the state of
 * the model.
 */
public final class Allocation {
    /** The frame that an operation gets if its allocation fails. The specification's operations take null for that. */
    static final @Nullable Pfn FAILED = null;

    /**
     * The reasons for rejecting an operation that depend on the candidate frame or slot. After one of these, the search
     * tries the next candidate.
     */
    private static final Set<Rejection> TRY_NEXT_CANDIDATE =
            EnumSet.of(Rejection.PAGE_IN_USE, Rejection.NOT_TAGGABLE, Rejection.HOLDS_TAGS, Rejection.SLOT_IN_USE);

    /** The order in which a search tries the aligned blocks of memory that have the size of the folio. */
    private interface SearchOrder {
        /** The index of the block to try, out of {@code blocks}, after {@code attempt} earlier attempts. */
        int blockToTry(int blocks, int attempt);
    }

    private Allocation() {}

    /** The NUMA node of a frame. The lower half of the frames is node 0, and the upper half is node 1. */
    public static int nodeOf(Machine m, Pfn page) {
        return 2 * page.index() / m.bounds().pages();
    }

    /** Runs an operation that allocates a folio on node 0, where the processes run. */
    static Plan withFreeFolio(int order, Function<Pfn, Op> operation) {
        return withFreeFolio(order, (m, page) -> nodeOf(m, page) == 0, operation);
    }

    static Plan withFreeFolio(int order, BiPredicate<Machine, Pfn> isWanted, Function<Pfn, Op> operation) {
        SearchOrder upwards = (_, attempt) -> attempt;
        return search(order, upwards, isWanted, operation);
    }

    /** Runs the operation with the first aligned, free frame that the caller wants and the operation accepts. */
    private static Plan search(
            int order, SearchOrder searchOrder, BiPredicate<Machine, Pfn> isWanted, Function<Pfn, Op> operation) {
        return withState(m -> {
            int blocks = m.bounds().pages() >> order;
            for (int i = 0; i < blocks; i++) {
                Pfn page = Pfn.of(searchOrder.blockToTry(blocks, i) << order);
                if (m.free(page) && isWanted.test(m, page) && !needsAnotherCandidate(operation.apply(page), m)) {
                    return runOp(operation.apply(page));
                }
            }
            return unsupported("a free folio of order " + order);
        });
    }

    /**
     * Runs an operation that allocates a folio on node 0 for a read from swap.
     *
     * <p>A swapped-out page has probably just left one of the lowest frames. If it came back to the same frame, the
     * frame's stale tags could be mistaken for restored tags. So this search runs downwards from the top of node 0.
     *
     * <p>Each slot has its own starting point, so that the final state does not depend on which slot is read first. For
     * example, if node 0 has the frames 0 to 7, a small page from slot 0 starts at frame 7, and from slot 1 at frame 6.
     */
    static Plan withFolioForSwapRead(SlotId slot, int order, Function<Pfn, Op> operation) {
        SearchOrder downwards = (blocks, attempt) -> {
            int highestOnNode0 = (blocks + 1) / 2 - 1;
            int startForSlot = highestOnNode0 - (slot.index() >> order);
            return Math.floorMod(startForSlot - attempt, blocks); // below block 0, go on from the highest block
        };
        return search(order, downwards, (m, page) -> nodeOf(m, page) == 0, operation);
    }

    /**
     * Runs an operation that allocates one page. If the test injects allocation failures, the plan also explores that
     * the operation gets {@link #FAILED}, and then runs {@code afterFailure}.
     */
    static Plan withFreePage(Function<@Nullable Pfn, Op> operation, Plan afterFailure) {
        return orInjectedFailure(
                withFreeFolio(/* order= */ 0, operation::apply),
                sequence(runOp(operation.apply(FAILED)), afterFailure));
    }

    /**
     * Whether a slot lies in the area that small folios prefer. Like Linux, this class keeps the slots of small folios
     * apart from the slots of large folios.
     */
    static boolean isSlotForSmallFolios(Machine m, SlotId slot) {
        return slot.index() >= firstSlotToTry(m, /* order= */ 0);
    }

    /**
     * The slot at which a search begins. This is 0, with one exception: if the machine has large folios, the search for
     * a small folio begins in the middle of the swap device.
     */
    private static int firstSlotToTry(Machine m, int order) {
        int largestOrder = m.bounds().order();
        if (order != 0 || largestOrder <= 0) {
            return 0;
        }
        int half = m.bounds().slots() / 2;
        int largestFolio = 1 << largestOrder;
        return half / largestFolio * largestFolio; // rounded down to whole folios
    }

    /** Runs an operation that allocates the slots of a folio. Cannot run if swap is full. */
    static Plan withFreeSlots(int order, Function<SlotId, Op> operation) {
        return withFreeSlots(order, /* pageIndex= */ 0, operation);
    }

    /**
     * Runs an operation that allocates the slots of a folio. Cannot run if swap is full.
     *
     * @param pageIndex the virtual page number of a small page. If small folios have their own area of slots, the
     *     search starts this far into the area, so that neighbouring pages get adjacent slots
     */
    static Plan withFreeSlots(int order, int pageIndex, Function<SlotId, Op> operation) {
        return withState(m -> {
            int slots = m.bounds().slots();
            int firstToTry = firstSlotToTry(m, order);
            boolean isInAreaOfSmallFolios = firstToTry > 0;
            if (isInAreaOfSmallFolios) {
                firstToTry += pageIndex % (slots - firstToTry);
            }
            // Try one folio's worth of slots at a time, and wrap around at the end of the device.
            int folioSlots = 1 << order;
            for (int tried = 0; tried + folioSlots <= slots; tried += folioSlots) {
                SlotId slot = SlotId.of((firstToTry + tried) % slots);
                if (m.slot(slot).state() == SlotState.FREE && !needsAnotherCandidate(operation.apply(slot), m)) {
                    return runOp(operation.apply(slot));
                }
            }
            return CANNOT_RUN;
        });
    }

    /** Whether the operation is rejected because of its frame or slot, so that another might succeed. */
    private static boolean needsAnotherCandidate(Op op, Machine m) {
        Rejection rejection = op.guard(m);
        return rejection != null && TRY_NEXT_CANDIDATE.contains(rejection);
    }

    /** Whether the swap device has only one slot, so that a single page fills it. */
    static boolean swapHasOnlyOneSlot(Machine m) {
        return m.bounds().slots() == 1;
    }
}
