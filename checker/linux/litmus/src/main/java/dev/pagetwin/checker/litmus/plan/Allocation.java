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
 * Chooses the frames and slots that a test's operations allocate. The specification allows any free one, but this picks
 * just one, usually the lowest, so that a test has few runs.
 */
public final class Allocation {
    /** The specification's operations take null for a failed allocation. */
    static final @Nullable Pfn FAILED = null;

    /** The rejections that depend on the candidate frame or slot. */
    private static final Set<Rejection> TRY_NEXT_CANDIDATE =
            EnumSet.of(Rejection.PAGE_IN_USE, Rejection.NOT_TAGGABLE, Rejection.HOLDS_TAGS, Rejection.SLOT_IN_USE);

    private interface SearchOrder {
        int blockToTry(int blocks, int attempt);
    }

    private Allocation() {}

    /** The lower half of the frames is node 0, and the upper half is node 1. */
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
     * Searches downwards from the top of node 0: if a page came back to its old, low frame, the stale tags could pass
     * for restored ones. Each slot has its own start, so that the order of reads does not change the final state.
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
     * If the test injects failures, also explores that the operation gets {@link #FAILED}, and then runs
     * {@code afterFailure}.
     */
    static Plan withFreePage(Function<@Nullable Pfn, Op> operation, Plan afterFailure) {
        return orInjectedFailure(
                withFreeFolio(/* order= */ 0, operation::apply),
                sequence(runOp(operation.apply(FAILED)), afterFailure));
    }

    /** Like Linux, this class keeps the slots of small folios apart from the slots of large folios. */
    static boolean isSlotForSmallFolios(Machine m, SlotId slot) {
        return slot.index() >= firstSlotToTry(m, /* order= */ 0);
    }

    /** If the machine has large folios, the search for a small one begins in the middle of the swap device. */
    private static int firstSlotToTry(Machine m, int order) {
        int largestOrder = m.bounds().order();
        if (order != 0 || largestOrder <= 0) {
            return 0;
        }
        int half = m.bounds().slots() / 2;
        int largestFolio = 1 << largestOrder;
        return half / largestFolio * largestFolio; // rounded down to whole folios
    }

    /** Cannot run if swap is full. */
    static Plan withFreeSlots(int order, Function<SlotId, Op> operation) {
        return withFreeSlots(order, /* pageIndex= */ 0, operation);
    }

    /**
     * Cannot run if swap is full. A small page's search starts {@code pageIndex} slots into its own area, if it has
     * one, so that neighbouring pages get adjacent slots.
     */
    static Plan withFreeSlots(int order, int pageIndex, Function<SlotId, Op> operation) {
        return withState(m -> {
            int slots = m.bounds().slots();
            int firstToTry = firstSlotToTry(m, order);
            boolean isInAreaOfSmallFolios = firstToTry > 0;
            if (isInAreaOfSmallFolios) {
                firstToTry += pageIndex % (slots - firstToTry);
            }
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

    private static boolean needsAnotherCandidate(Op op, Machine m) {
        Rejection rejection = op.guard(m);
        return rejection != null && TRY_NEXT_CANDIDATE.contains(rejection);
    }

    static boolean swapHasOnlyOneSlot(Machine m) {
        return m.bounds().slots() == 1;
    }
}
