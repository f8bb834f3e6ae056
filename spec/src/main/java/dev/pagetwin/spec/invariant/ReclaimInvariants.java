package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.id.SwapDeviceState;
import dev.pagetwin.spec.op.shmem.Punch;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.SlotId;
import java.util.List;

/** Invariants of reclaim: it leaves mlocked pages alone, and takes only available swap slots. */
final class ReclaimInvariants {
    static final List<Invariant> ALL = List.of(
            Invariant.named("MlockedPageStays")
                    .says("A page in a VM_LOCKED VMA stays mapped until the program moves it or punches it out.")
                    .onKernels(KernelCheck.NEEDS_STEPS)
                    .checkedOnSteps((step, checks) ->
                            step.forChangedMms((id, old, now) -> checkMlocked(step, id, old, now, checks))),

            // Swapoff must empty its device, so no slot may be allocated there meanwhile. A slot that waits in the
            // swap slot cache to be freed is not available either: it may still have its last owner's tags.
            Invariant.named("NewSlotWasAvailable")
                    .says(
                            "A page gets a swap slot that was free, on the enabled swap device of highest priority that has room.")
                    .onKernels(KernelCheck.NEEDS_STEPS)
                    .checkedOnSteps(ReclaimInvariants::checkNewSlots));

    private ReclaimInvariants() {}

    /** An mlocked page must not be swapped out, and may lose its PTE only by mremap or by a punched hole. */
    private static void checkMlocked(TakenStep step, MmId id, Mm old, Mm now, Checks checks) {
        old.vmas().forEach((va, vma) -> {
            if (vma.locked() && old.present(va) != null) {
                boolean isSwappedOut = now.swap(va) != null;
                boolean stays = now.ptes().has(va) && !isSwappedOut; // a migration entry counts as staying
                boolean isMovedByMremap = old.call() instanceof Call.Moving && !isSwappedOut;
                checks.expect(stays || isMovedByMremap || step.op() instanceof Punch, id, va);
            }
        });
    }

    private static void checkNewSlots(TakenStep step, Checks checks) {
        Machine before = step.before();
        if (before.slots() == step.after().slots()) {
            return;
        }
        step.after().slots().forEach((id, slotAfter) -> {
            boolean wasInUse = before.slot(id).state() == SlotState.IN_USE;
            if (slotAfter.state() == SlotState.IN_USE && !wasInUse) {
                checks.expect(isAvailable(before, id) && !skipsHigherPriorityDevice(step, id), id);
            }
        });
    }

    private static boolean isAvailable(Machine m, SlotId slot) {
        return m.slot(slot).state() == SlotState.FREE && m.deviceStateOf(slot) == SwapDeviceState.ON;
    }

    /**
     * Whether the step took this slot although a device of higher priority (a lower index) had a free slot. Returns
     * false for the slots of a large folio, because the other device may have lacked enough contiguous slots.
     */
    private static boolean skipsHigherPriorityDevice(TakenStep step, SlotId slot) {
        Bounds bounds = step.before().bounds();
        int device = bounds.swapDeviceOf(slot).index();
        if (device == 0 || step.after().folios().any(folio -> folio.large() && folio.caches(slot))) {
            return false;
        }
        return bounds.slotIds().stream()
                .anyMatch(other -> bounds.swapDeviceOf(other).index() < device && isAvailable(step.before(), other));
    }
}
