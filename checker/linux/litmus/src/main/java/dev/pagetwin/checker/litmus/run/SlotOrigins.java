package dev.pagetwin.checker.litmus.run;

import dev.pagetwin.checker.litmus.plan.FolioSizes;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.swap.Reclaim;
import dev.pagetwin.spec.op.swap.SwapIn;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.HashMap;
import java.util.Map;

/**
 * Remembers the order of the folio for which each swap slot was allocated, which the machine does not.
 *
 * <p>In Linux, only the slots of one folio are sure to be consecutive. Whether two neighbouring folios can be swapped
 * in as a single larger one is therefore a matter of chance, and the model cannot predict it.
 */
final class SlotOrigins {
    private final Map<SlotId, Integer> folioOrderBySlot = new HashMap<>();

    /** Takes note of an operation that has succeeded. */
    void afterStep(Op op, Machine before) {
        if (op instanceof Reclaim.AddToSwap add) {
            SlotId first = add.slot();
            int order = before.folio(add.page()).order();
            for (int i = 0; first != null && i < 1 << order; i++) {
                folioOrderBySlot.put(first.plus(i), order);
            }
        }
    }

    /** Whether a swap fault could read several large folios back as one, if their slots happened to be in order. */
    boolean mayJoinFolios(SwapIn.Lookup fault, Machine m, FolioSizes sizes) {
        if (m.bounds().profile().device() != Profile.Device.SYNC) {
            return false;
        }
        int leastOrder = sizes.hasSmallerOrders() ? 1 : sizes.largestOrder();
        for (int order = leastOrder; order <= sizes.largestOrder() && order < Bounds.MAX_ORDER; order++) {
            Va alignedStart = Va.of(fault.va().index() >> order << order);
            if (hasOnlySmallerLargeFolios(m, fault.mm(), alignedStart, order)) {
                return true;
            }
        }
        return false;
    }

    /** Whether an aligned range is wholly in swap, uncached, and was swapped out as large folios of a smaller order. */
    private boolean hasOnlySmallerLargeFolios(Machine m, MmId mm, Va start, int order) {
        if (!m.bounds().inRange(start, 1 << order)) {
            return false;
        }
        for (int i = 0; i < 1 << order; i++) {
            Pte.Swap entry = m.mm(mm).swap(start.plus(i));
            if (entry == null || m.cachedAt(entry.slot()) != null) {
                return false;
            }
            int folioOrder = folioOrderBySlot.getOrDefault(entry.slot(), 0);
            if (folioOrder == 0 || folioOrder >= order) {
                return false;
            }
        }
        return true;
    }
}
