package dev.pagetwin.checker.litmus.plan;

import static dev.pagetwin.checker.litmus.plan.Plans.DONE;
import static dev.pagetwin.checker.litmus.plan.Plans.either;
import static dev.pagetwin.checker.litmus.plan.Plans.forEach;
import static dev.pagetwin.checker.litmus.plan.Plans.meets;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.op.swap.Readahead;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;

/**
 * Builds the {@link Plan} that reads neighbouring pages along with the page of a swap fault ({@code swapin_readahead}).
 * The model cannot predict which: Linux sizes its window by earlier hits, and its slots are in another order than the
 * model's. So for each neighbour the plan offers both to read it and to leave it.
 *
 * <p>A plan lists the operations of the specification that Linux takes for a call. Below, {@code m} is the model's
 * state. This file builds plans with these combinators of {@link Plans}:
 *
 * <ul>
 *   <li>{@code DONE} does nothing.
 *   <li>{@code forEach(m -> items, item -> plan)} runs one plan for each item in turn.
 *   <li>{@code either(a, b)} explores both {@code a} and {@code b}, since Linux may do either.
 *   <li>{@code meets(limit)} records that the model is known to differ from Linux here, and goes on.
 * </ul>
 *
 * @param va the address of the fault
 */
record ReadaheadPlans(MmId mm, Va va) {
    /** The default {@code vm.page-cluster} allows windows of 8 pages. */
    private static final int WINDOW = 8;

    /** Each neighbour doubles the number of outcomes. With more than this, none is read, and a limit is recorded. */
    private static final int MOST_NEIGHBOURS = 3;

    /** What follows the read of a fault's own page into the swap cache. */
    Plan afterRead() {
        // This lambda is itself a plan. "choosing" describes the kernel under test: its release and its readahead.
        return (m, choosing) -> plan(m, choosing).next(m, choosing);
    }

    private Plan plan(Machine m, Choosing choosing) {
        boolean isSynchronous = m.bounds().profile().device() == Profile.Device.SYNC;
        // On a synchronous device, readahead changes later anonymous faults: they no longer bypass the swap cache.
        boolean changesFaults =
                isSynchronous && m.mms().any(space -> space.ptes().any(Pte.Swap.class::isInstance));
        PlanLimit limit = changesFaults ? PlanLimit.WIDE_READAHEAD_FROM_RAM : PlanLimit.WIDE_READAHEAD;
        // Linux 7.3 reads nothing ahead from a synchronous device.
        if (isSynchronous && choosing.isRecent() || choosing.hasMet(limit)) {
            return DONE;
        }
        boolean isShmem = m.offset(mm, va) != null;
        List<SlotId> slots = switch (choosing.readahead()) {
            case NONE -> List.of();
            case BY_ADDRESS -> isShmem ? m.bounds().slotIds() : slotsNearby(m);
            case BY_SLOT -> m.bounds().slotIds();
        };
        List<SlotId> neighbours = slots.stream()
                .distinct()
                .filter(slot -> isOnlyOnDevice(m, slot))
                .limit(MOST_NEIGHBOURS + 1)
                .toList();
        if (neighbours.size() > MOST_NEIGHBOURS) {
            return meets(limit);
        }
        // For each neighbour, explore both leaving it in swap and reading it.
        return forEach(
                now -> neighbours,
                slot -> either(DONE, Allocation.forSwapRead(slot, 0, page -> new Readahead(slot, page))));
    }

    /** The swap slots of the PTEs that lie within a readahead window of the fault. */
    private List<SlotId> slotsNearby(Machine m) {
        List<SlotId> slots = new ArrayList<>();
        for (Va page : m.mm(mm).ptes().keys()) {
            Pte.Swap entry = m.mm(mm).swap(page);
            if (entry != null && Math.abs(page.index() - va.index()) < WINDOW) {
                slots.add(entry.slot());
            }
        }
        return slots;
    }

    /** Whether a slot is in use, and its page is neither in the swap cache nor being read. */
    private static boolean isOnlyOnDevice(Machine m, SlotId slot) {
        return m.slot(slot).state() != SlotState.FREE
                && m.cachedAt(slot) == null
                && m.users(slot) > 0
                && !m.claimed(slot);
    }
}
