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
 * Detects swap faults in which Linux might read several large folios back as one, if they happen to have consecutive
 * slots. For that it remembers the order of each slot's folio, which the model does not keep.
 */
final class SlotOrigins {
    private final Map<SlotId, Integer> folioOrderBySlot = new HashMap<>();

    void afterStep(Op op, Machine before) {
        if (op instanceof Reclaim.AddToSwap add) {
            SlotId firstSlot = add.slot(); // null if no slot could be allocated
            int order = before.folio(add.page()).order();
            if (firstSlot != null) {
                for (int i = 0; i < 1 << order; i++) {
                    folioOrderBySlot.put(firstSlot.plus(i), order);
                }
            }
        }
    }

    boolean mayJoinFolios(SwapIn.Lookup fault, Machine m, FolioSizes sizes) {
        // Linux reads large folios only from a synchronous device, such as zram.
        if (m.bounds().profile().device() != Profile.Device.SYNC) {
            return false;
        }
        // MAX_ORDER is the order of a PMD, which is never read whole.
        int leastOrder = sizes.hasSmallerOrders() ? 1 : sizes.largestOrder();
        for (int order = leastOrder; order <= sizes.largestOrder() && order < Bounds.MAX_ORDER; order++) {
            Va alignedStart = Va.of(fault.va().index() >> order << order);
            if (hasOnlySmallerLargeFolios(m, fault.mm(), alignedStart, order)) {
                return true;
            }
        }
        return false;
    }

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
