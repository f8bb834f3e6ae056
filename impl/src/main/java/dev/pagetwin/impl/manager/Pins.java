package dev.pagetwin.impl.manager;

import static dev.pagetwin.impl.manager.Steps.must;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.KernelView;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.VpnNo;
import dev.pagetwin.spec.memory.Memory.Reason;
import dev.pagetwin.spec.memory.Memory.Refused;

/** {@code pin_user_pages} for writing, and its end. */
final class Pins {
    private final Parts parts;
    private final KernelView view;
    private final Mmu mmu;
    private final Evacuator evacuator;
    private final Cma cma;

    Pins(Parts parts, Mmu mmu, Evacuator evacuator, Cma cma) {
        this.parts = parts;
        this.mmu = mmu;
        this.evacuator = evacuator;
        this.cma = cma;
        view = parts.view;
    }

    void pin(int mm, @VpnNo int va, boolean longTerm) {
        @PfnNo int frame = mmu.frameToPin(mm, va);
        int endOfOrdinary = parts.config.frames() - parts.config.cmaFrames();
        for (int moves = 0; longTerm && frame >= endOfOrdinary; moves++) {
            if (view.pincount(frame) > 0) {
                throw new Refused(
                        Reason.NO_MEMORY,
                        "page " + va + " cannot leave CMA or tag storage, since " + parts.rmap.describePinOf(frame));
            }
            // A tagged page may have to move back for its tag storage, and would then move to and fro.
            if (moves > 0 || !evacuator.moveAway(frame, /* keep= */ frame, VmEvent.MIGRATION_FOR_PIN)) {
                throw new Refused(
                        Reason.NO_MEMORY, "page " + va + " cannot move to ordinary memory: " + Evacuator.WHY_NOT);
            }
            frame = mmu.frameToPin(mm, va);
        }
        must(longTerm ? parts.steps.pinLongTerm(mm, va) : parts.steps.pin(mm, va));
        frame = view.pinnedPage(mm, va);
        if (view.pincount(frame) == 1) {
            cma.setPinned(view.head(frame), 1 << view.order(frame), /* isPinned= */ true);
            parts.countPinnedFolio(view.head(frame), /* change= */ 1);
        }
    }

    void unpin(int mm, @VpnNo int va) {
        @PfnNo int head = view.head(view.pinnedPage(mm, va));
        if (view.pincount(head) == 1) {
            cma.setPinned(head, 1 << view.order(head), /* isPinned= */ false);
            parts.countPinnedFolio(head, /* change= */ -1);
        }
        must(parts.steps.unpin(mm, va));
        parts.reclaimable.add(head);
    }

    void unpinAll(int mm) {
        for (@VpnNo int va = view.firstPinned(mm, 0); va != Ids.NO_VPN; va = view.firstPinned(mm, va + 1)) {
            unpin(mm, va);
        }
    }
}
