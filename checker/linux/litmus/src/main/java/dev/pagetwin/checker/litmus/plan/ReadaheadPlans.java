package dev.pagetwin.checker.litmus.plan;

import static dev.pagetwin.checker.litmus.plan.Plans.DO_NOTHING;
import static dev.pagetwin.checker.litmus.plan.Plans.either;
import static dev.pagetwin.checker.litmus.plan.Plans.forEach;
import static dev.pagetwin.checker.litmus.plan.Plans.recordModelLimit;
import static dev.pagetwin.checker.litmus.plan.Plans.withStateAndKernel;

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
 * model's. So for each neighbour the plan explores both reading it and leaving it in swap.
 *
 * <p>Plans are built from the combinators in {@link Plans}. {@code m} is always the state of the model.
 *
 * @param va the address of the fault
 */
record ReadaheadPlans(MmId mm, Va va) {
    /** The default {@code vm.page-cluster} allows windows of 8 pages. */
    private static final int WINDOW = 8;

    /** Each neighbour doubles the number of outcomes. With more than this, none is read, and a limit is recorded. */
    private static final int MAX_NEIGHBOURS = 3;

    /** What follows the read of a fault's own page into the swap cache. */
    Plan afterRead() {
        return withStateAndKernel(this::readNeighbours);
    }

    private Plan readNeighbours(Machine m, KernelChoices kernel) {
        boolean isSynchronous = m.bounds().profile().device() == Profile.Device.SYNC;
        // On a synchronous device, readahead changes later anonymous faults: they no longer bypass the swap cache.
        boolean changesFaults =
                isSynchronous && m.mms().any(space -> space.ptes().any(Pte.Swap.class::isInstance));
        PlanLimit limit = changesFaults ? PlanLimit.WIDE_READAHEAD_FROM_RAM : PlanLimit.WIDE_READAHEAD;
        // Linux 7.3 reads nothing ahead from a synchronous device.
        boolean hasNoReadahead = isSynchronous && kernel.followsLinux73();
        // Once the run has met the limit, the facts that readahead affects are unknown anyway.
        if (hasNoReadahead || kernel.hasMetLimit(limit)) {
            return DO_NOTHING;
        }
        boolean isShmem = m.offset(mm, va) != null;
        List<SlotId> slots = switch (kernel.readahead()) {
            case NONE -> List.of();
            case BY_ADDRESS -> isShmem ? m.bounds().slotIds() : slotsNearby(m);
            case BY_SLOT -> m.bounds().slotIds();
        };
        List<SlotId> neighbours = slots.stream()
                .distinct()
                .filter(slot -> isOnlyOnDevice(m, slot))
                .limit(MAX_NEIGHBOURS + 1)
                .toList();
        if (neighbours.size() > MAX_NEIGHBOURS) {
            return recordModelLimit(limit);
        }
        // For each neighbour, explore both leaving it in swap and reading it.
        return forEach(
                now -> neighbours,
                slot -> either(
                        DO_NOTHING,
                        Allocation.withFolioForSwapRead(slot, /* order= */ 0, page -> new Readahead(slot, page))));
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
