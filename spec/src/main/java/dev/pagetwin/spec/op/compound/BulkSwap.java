package dev.pagetwin.spec.op.compound;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.op.swap.FreeSwap;
import dev.pagetwin.spec.op.swap.Readahead;
import dev.pagetwin.spec.op.swap.Reclaim;
import dev.pagetwin.spec.op.swap.SwapIn;
import dev.pagetwin.spec.op.swap.Swapoff;
import dev.pagetwin.spec.op.swap.Unuse;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.SwapDeviceId;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Runs the {@link Bulk} calls that swap.
 *
 * <p>Each call names a first slot or frame. From there, free slots or frames are taken in ascending order. The search
 * never goes back, so a lower slot or frame that is freed meanwhile is not used again.
 */
final class BulkSwap extends BulkSteps {
    private int slotCursor;
    private int frameCursor;

    BulkSwap(Machine start) {
        super(start);
    }

    Outcome swapOut(Bulk.SwapOut call) {
        slotCursor = call.slot().index();
        for (int i = 0; i < call.len(); i++) {
            Va va = call.va().plus(i);
            if (pte(call.mm(), va) instanceof Pte.Present entry
                    && !machine().folio(entry.page()).large()) {
                swapOutPage(call.mm(), va, entry.page());
            }
        }
        return Outcome.ok(machine());
    }

    private void swapOutPage(MmId mm, Va va, Pfn page) {
        boolean inSwapCache = machine().folio(page).cached();
        // AddToSwap gives the page a slot, and isolates it too.
        Op isolate = inSwapCache ? new Reclaim.Isolate(page) : new Reclaim.AddToSwap(page, nextFreeSlot());
        if (!tryStep(isolate)) {
            return;
        }
        if (unmapAndWrite(mm, va, page)) {
            tryStep(new Reclaim.Drop(page, /* busy= */ false));
        } else {
            tryStep(new Reclaim.Putback(page));
        }
    }

    /** Unmaps the page and writes it if it is dirty. Returns whether reclaim may now drop the page. */
    private boolean unmapAndWrite(MmId mm, Va va, Pfn page) {
        boolean unmapped = tryStep(new Reclaim.Unmap(mm, va, /* dup= */ Op.Alloc.OK, /* tagalloc= */ Op.Alloc.OK));
        if (!unmapped || machine().mappings(page) > 0) {
            return false;
        }
        if (!machine().folio(page).dirty()) {
            return true;
        }
        boolean written = tryStep(new Reclaim.Writeback(page, Op.Alloc.OK));
        if (!written || machine().free(page)) {
            return false;
        }
        // A synchronous write has ended already, so EndWriteback is rejected for it.
        boolean wasAsynchronous = tryStep(new Reclaim.EndWriteback(page));
        if (!wasAsynchronous) {
            return true; // the page is still locked and isolated
        }
        // An asynchronous write has unlocked the page, so it must be isolated again.
        return tryStep(new Reclaim.Isolate(page));
    }

    Outcome swapIn(Bulk.SwapIn call) {
        MmId mm = call.mm();
        frameCursor = call.page().index();
        for (int i = 0; i < call.len(); i++) {
            Va va = call.va().plus(i);
            if (pte(mm, va) instanceof Pte.Swap entry) {
                if (!faultIn(mm, va, entry.slot())) {
                    return outcome();
                }
                freeSlotIfUnused(entry.slot());
            }
        }
        return Outcome.ok(machine());
    }

    private boolean faultIn(MmId mm, Va va, SlotId slot) {
        boolean inSwapCache = machine().cachedAt(slot) != null;
        if (!tryStep(new SwapIn.Lookup(mm, va))) {
            return false;
        }
        if (!inSwapCache && !tryStep(new SwapIn.Read(mm, nextFreeFrame(), /* bypass= */ false))) {
            return false;
        }
        return tryStep(new SwapIn.Map(mm));
    }

    Outcome swapoff(Bulk.Swapoff call) {
        if (!tryStep(new Swapoff(call.device()))) {
            return outcome();
        }
        frameCursor = call.page().index();
        unusePrivatePages(call.device());
        unuseShmemPages(call.device());
        machine().bounds().slotsOf(call.device()).forEach(this::freeSlotIfUnused);
        tryStep(new Swapoff.Finish(call.device()));
        return outcome();
    }

    private void unusePrivatePages(SwapDeviceId device) {
        Bounds bounds = machine().bounds();
        for (MmId mm : machine().mms().keys()) {
            for (Va va : bounds.vaIds()) {
                if (pte(mm, va) instanceof Pte.Swap entry
                        && bounds.swapDeviceOf(entry.slot()).equals(device)) {
                    readIntoSwapCache(entry.slot());
                    tryStep(new Unuse(mm, va));
                    freeSlotIfUnused(entry.slot());
                }
            }
        }
    }

    private void unuseShmemPages(SwapDeviceId device) {
        Bounds bounds = machine().bounds();
        for (Offset offset : bounds.offsetIds()) {
            SlotId slot = machine().file().swapped(offset);
            if (slot != null && bounds.swapDeviceOf(slot).equals(device)) {
                readIntoSwapCache(slot);
                tryStep(new Shmem.Unuse(offset));
            }
        }
    }

    private void readIntoSwapCache(SlotId slot) {
        Pfn frame = machine().cachedAt(slot) == null ? nextFreeFrame() : null;
        if (frame != null) {
            tryStep(new Readahead(slot, frame));
        }
    }

    private void freeSlotIfUnused(SlotId slot) {
        Pfn cached = machine().cachedAt(slot);
        if (cached != null && machine().users(slot) == 0) {
            tryStep(new FreeSwap(cached));
        }
    }

    private @Nullable Pte pte(MmId mm, Va va) {
        return machine().alive(mm) ? machine().mm(mm).ptes().get(va) : null;
    }

    private @Nullable Pfn nextFreeFrame() {
        List<Pfn> frames = machine().bounds().pfns();
        while (frameCursor < frames.size() && !machine().free(frames.get(frameCursor))) {
            frameCursor++;
        }
        return frameCursor < frames.size() ? frames.get(frameCursor) : null;
    }

    private @Nullable SlotId nextFreeSlot() {
        List<SlotId> slots = machine().bounds().slotIds();
        while (slotCursor < slots.size()
                && machine().slot(slots.get(slotCursor)).state() != SlotState.FREE) {
            slotCursor++;
        }
        return slotCursor < slots.size() ? slots.get(slotCursor) : null;
    }
}
