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
 * Builds the {@link Plan} of {@code swapin_readahead}. Linux sizes its window by earlier hits, and allocates slots in
 * another order than the model, so the plan explores both reading and leaving each possible neighbour.
 */
record ReadaheadPlans(MmId mm, Va va) {
    /** The default {@code vm.page-cluster} allows windows of 8 pages. */
    private static final int WINDOW = 8;

    /** Each neighbour doubles the outcomes. With more, the plan reads none, and records a {@link PlanLimit}. */
    private static final int MAX_NEIGHBOURS = 3;

    Plan afterRead() {
        return withStateAndKernel(this::readNeighbours);
    }

    private Plan readNeighbours(Machine m, KernelChoices kernel) {
        boolean isSynchronous = m.bounds().profile().device() == Profile.Device.SYNC;
        // On a synchronous device, an anonymous fault bypasses the swap cache, unless readahead has put its page there.
        // So readahead can change later faults too, and a wider limit applies.
        boolean changesLaterFaults =
                isSynchronous && m.mms().any(space -> space.ptes().any(Pte.Swap.class::isInstance));
        PlanLimit limit = changesLaterFaults ? PlanLimit.WIDE_READAHEAD_FROM_RAM : PlanLimit.WIDE_READAHEAD;
        // Linux 7.3 reads nothing ahead from a synchronous device.
        boolean hasNoReadahead = isSynchronous && kernel.followsLinux73();
        // If the limit was recorded earlier in this run, the values that readahead affects are unknown anyway.
        if (hasNoReadahead || kernel.hasMetLimit(limit)) {
            return DO_NOTHING;
        }
        // By slot, as shmem always reads ahead, any slot of the model may be a neighbour.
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
        return forEach(
                _ -> neighbours,
                slot -> either(
                        DO_NOTHING,
                        Allocation.withFolioForSwapRead(slot, /* order= */ 0, page -> new Readahead(slot, page))));
    }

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

    private static boolean isOnlyOnDevice(Machine m, SlotId slot) {
        return m.slot(slot).state() != SlotState.FREE
                && m.cachedAt(slot) == null
                && m.users(slot) > 0
                && !m.claimed(slot);
    }
}
