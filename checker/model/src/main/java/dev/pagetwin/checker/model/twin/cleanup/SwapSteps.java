package dev.pagetwin.checker.model.twin.cleanup;

import static dev.pagetwin.checker.model.twin.cleanup.StepChooser.ORDER_0;
import static dev.pagetwin.spec.op.Op.Alloc.OK;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.id.SwapDeviceState;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.shmem.Pageout;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.op.swap.FreeSwap;
import dev.pagetwin.spec.op.swap.Readahead;
import dev.pagetwin.spec.op.swap.Reclaim;
import dev.pagetwin.spec.op.swap.Swapoff;
import dev.pagetwin.spec.op.swap.Unuse;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Finds the next step of a swap-out or a swapoff. */
final class SwapSteps {
    private SwapSteps() {}

    /**
     * A shmem folio is locked as {@code PAGEOUT} until it has moved to the swap cache, and then as {@code RECLAIM}. An
     * anonymous folio is {@code RECLAIM} from the start.
     */
    static @Nullable Op nextStepOfSwapOut(StepChooser chooser, Machine m, Pfn head) {
        Folio folio = m.folio(head);
        if (folio.lock() == FolioLock.PAGEOUT) {
            Op unmap = chooser.firstPossibleAtMappings(m, head, Pageout.Unmap::new);
            if (unmap != null) {
                return unmap;
            }
            return chooser.withFreeSlots(m, ORDER_0, slot -> new Pageout.Writepage(head, slot, /* tagalloc= */ OK));
        }
        if (folio.lock() == FolioLock.RECLAIM) {
            // The folio can be written or dropped only after its last PTE is unmapped. Until then, unmap a PTE.
            Op writeOrDrop = folio.dirty()
                    ? new Reclaim.Writeback(head, /* tagalloc= */ OK)
                    : new Reclaim.Drop(head, /* busy= */ false);
            if (chooser.firstPossible(m, writeOrDrop) != null) {
                return writeOrDrop;
            }
            // Both swap_duplicate() and the allocation for the saved tags are to succeed.
            return chooser.firstPossibleAtMappings(
                    m, head, (mm, va) -> new Reclaim.Unmap(mm, va, /* dup= */ OK, /* tagalloc= */ OK));
        }
        // The folio is not isolated yet. Isolate it, but first end a write to swap that is in progress.
        Op endWriteOrIsolate = chooser.firstPossible(
                m, new Reclaim.EndWriteback(head), new Reclaim.Isolate(head), new Pageout.Isolate(head));
        if (endWriteOrIsolate != null) {
            return endWriteOrIsolate;
        }
        // An anonymous folio that is not in the swap cache begins by getting swap slots.
        return chooser.withFreeSlots(m, folio.order(), slot -> new Reclaim.AddToSwap(head, slot));
    }

    static @Nullable Op nextStepOfUnuse(StepChooser chooser, Machine m, MmId mm, Va va) {
        if (!m.alive(mm)) {
            return null;
        }
        // Null if the address does not map the shmem file.
        Offset shmemOffset = m.offset(mm, va);
        SlotId slot = KernelGoals.slotAt(m, mm, va);
        if (slot == null) {
            return null;
        }
        boolean isInSwapCache = m.cachedAt(slot) != null;
        if (!isInSwapCache) {
            return chooser.withFreeFrames(m, ORDER_0, page -> new Readahead(slot, page));
        }
        return chooser.firstPossible(m, shmemOffset == null ? new Unuse(mm, va) : new Shmem.Unuse(shmemOffset));
    }

    static @Nullable Op nextStepOfSwapoff(StepChooser chooser, Machine m) {
        for (SlotId slot : m.bounds().slotIds()) {
            boolean needsEmptying = m.deviceStateOf(slot) == SwapDeviceState.IN_SWAPOFF
                    && m.slot(slot).state() != SlotState.FREE;
            Op op = needsEmptying ? nextStepOfEmptyingSlot(chooser, m, slot) : null;
            if (op != null) {
                return op;
            }
        }
        Op[] finishSteps =
                m.bounds().deviceIds().stream().map(Swapoff.Finish::new).toArray(Op[]::new);
        return chooser.firstPossible(m, finishSteps);
    }

    /** The next step of {@code try_to_unuse} for a slot in use, or null. */
    private static @Nullable Op nextStepOfEmptyingSlot(StepChooser chooser, Machine m, SlotId slot) {
        Pfn cached = m.cachedAt(slot);
        if (cached == null) {
            return chooser.withFreeFrames(m, ORDER_0, page -> new Readahead(slot, page));
        }
        List<Op> steps = new ArrayList<>();
        for (Offset offset : m.file().entries().keys()) {
            if (slot.equals(m.file().swapped(offset))) {
                steps.add(new Shmem.Unuse(offset));
            }
        }
        for (MmId mm : m.mms().keys()) {
            for (Va va : m.mm(mm).ptes().keys()) {
                if (slot.equals(KernelGoals.slotAt(m, mm, va))) {
                    steps.add(new Unuse(mm, va));
                }
            }
        }
        steps.add(new FreeSwap(m.head(cached)));
        return chooser.firstPossible(m, steps.toArray(Op[]::new));
    }
}
