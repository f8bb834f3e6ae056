package dev.pagetwin.checker.litmus.run;

import dev.pagetwin.checker.litmus.plan.PlanLimit;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.swap.SwapIn;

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
}
