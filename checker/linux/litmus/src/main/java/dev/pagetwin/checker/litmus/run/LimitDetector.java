package dev.pagetwin.checker.litmus.run;

import dev.pagetwin.checker.litmus.plan.FolioSizes;
import dev.pagetwin.checker.litmus.plan.PlanLimit;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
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

/** Notices where Linux may act differently because of state that the model lacks, for {@link ReachedLimits}. */
final class LimitDetector {
    private final GuestSettings settings;
    private final ReachedLimits limits;

    private final VmaOrigins vmaOrigins;

    private final SlotOrigins slotOrigins = new SlotOrigins();

    LimitDetector(GuestSettings settings, ReachedLimits limits, MlockHistory mlocks) {
        this.vmaOrigins = new VmaOrigins(mlocks);
        this.settings = settings;
        this.limits = limits;
    }

    void beforeOperation(Op op, Machine m) {
        // Linux may read pages of different folios back as one large folio, depending on their swap slots.
        if (op instanceof SwapIn.Lookup fault
                && slotOrigins.mayJoinFolios(fault, m, settings.plans().sizes())) {
            limits.add(PlanLimit.ORDER_OF_SLOTS);
        }
    }

    void afterSuccessfulOperation(Op op, Machine before) throws UnsupportedByModel {
        vmaOrigins.afterStep(op, before);
        slotOrigins.afterStep(op, before);
    }

    void afterCall(Call call, Machine m) {
        // Linux may have a VMA boundary inside a large folio where the model has none.
        boolean allowsLargeFolios = m.bounds().order() > 0;
        if (allowsLargeFolios && vmaOrigins.hasBoundaryInFolio(m)) {
            limits.add(PlanLimit.UNMERGED_VMAS);
        }
        // Linux frees slots more eagerly once swap is half full, and the model does not follow that.
        if (settings.isSwapHalfFull(m)) {
            limits.add(PlanLimit.HALF_FULL_SWAP);
        }
        if (call.type() == CallType.FREE) {
            limits.afterMadvFree();
        }
    }

    /** False if Linux may keep VMAs apart that the model treats as a single VMA. */
    boolean vmasMatchLinux(Machine m) {
        return !vmaOrigins.hasHiddenBoundary(m);
    }

    /**
     * Detects swap faults in which Linux might read several large folios back as one, if they happen to have
     * consecutive slots. For that it remembers the order of each slot's folio, which the model does not keep.
     */
    private static final class SlotOrigins {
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
}
