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
 * Chooses frames and swap slots, as a rule the lowest that fit. The lower half of the frames is NUMA node 0, and the
 * upper half node 1.
 */
public final class Allocation {
    /** The rejections after which another frame or slot may do. */
    private static final Set<Rejection> UNSUITABLE =
            EnumSet.of(Rejection.PAGE_IN_USE, Rejection.NOT_TAGGABLE, Rejection.HOLDS_TAGS, Rejection.SLOT_IN_USE);

    private Allocation() {}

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

    /** @param numbering gives the number of the folio to try, from the number of folios and of earlier attempts */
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
     * As {@link #folio(int, Function)}, for a read from swap, which takes the highest frames. The lowest are those that
     * the page has just left, and their stale tags would pass for restored ones. Each slot prefers another frame, so
     * the order of reads does not show in the state.
     */
    static Plan forSwapRead(SlotId slot, int order, Function<Pfn, Op> operation) {
        return search(
                order,
                (folios, attempt) -> Math.floorMod((folios + 1) / 2 - 1 - (slot.index() >> order) - attempt, folios),
                (m, page) -> nodeOf(m, page) == 0,
                operation);
    }

    /** Takes an operation that allocates one page. If that fails by injection, {@code afterFailure} follows. */
    static Plan page(Function<@Nullable Pfn, Op> operation, Plan afterFailure) {
        return orFailing(folio(0, operation::apply), sequence(take(operation.apply(null)), afterFailure));
    }

    /**
     * Whether a slot is among those that small folios prefer. As in Linux, they keep out of the clusters of large
     * folios.
     */
    static boolean isForSmallFolios(Machine m, SlotId slot) {
        return slot.index() >= firstSlot(m, 0);
    }

    private static int firstSlot(Machine m, int order) {
        int largest = m.bounds().order();
        return order == 0 && largest > 0 ? m.bounds().slots() / 2 >> largest << largest : 0;
    }

    /** Takes an operation that allocates the slots of a folio. Not enabled if swap is full. */
    static Plan slots(int order, Function<SlotId, Op> operation) {
        return slots(order, 0, operation);
    }

    /**
     * @param place where a small page beside large folios begins to look, such as its address. Neighbours then get
     *     adjacent slots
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
