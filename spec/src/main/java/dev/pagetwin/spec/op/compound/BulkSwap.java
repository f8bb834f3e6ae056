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
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Runs the operations of the {@link Bulk} calls that swap. {@code take(op)} applies one operation, and returns whether
 * it has succeeded.
 *
 * <p>Each call names a first slot or frame. From there, free slots or frames are taken in ascending order. The search
 * never goes back, so a lower slot or frame that is freed meanwhile is not used again.
 */
final class BulkSwap extends BulkSteps {
    /** The index of the next slot or frame to try. */
    private int cursor;

    BulkSwap(Machine start) {
        super(start);
    }

    Outcome swapOut(Bulk.SwapOut call) {
        cursor = call.slot().index();
        for (int i = 0; i < call.len(); i++) {
            Va va = call.va().plus(i);
            if (pte(call.mm(), va) instanceof Pte.Present entry
                    && !machine().folio(entry.page()).large()) {
                swapOutPage(call.mm(), va, entry.page());
            }
        }
        return Outcome.ok(machine());
    }

    /** Isolates the page, and then drops it if it can be unmapped and written, or else puts it back. */
    private void swapOutPage(MmId mm, Va va, Pfn page) {
        Op isolate = machine().folio(page).cached()
                ? new Reclaim.Isolate(page)
                : new Reclaim.AddToSwap(page, nextFreeSlot());
        if (!take(isolate)) {
            return;
        }
        if (unmapAndWrite(mm, va, page)) {
            take(new Reclaim.Drop(page, /* busy= */ false));
        } else {
            take(new Reclaim.Putback(page));
        }
    }

    /** Unmaps the page and writes it if it is dirty. Returns whether reclaim may now drop the page. */
    private boolean unmapAndWrite(MmId mm, Va va, Pfn page) {
        if (!take(new Reclaim.Unmap(mm, va, Op.Alloc.OK, Op.Alloc.OK))
                || machine().mappings(page) > 0) {
            return false;
        }
        if (!machine().folio(page).dirty()) {
            return true;
        }
        if (!take(new Reclaim.Writeback(page, Op.Alloc.OK)) || machine().free(page)) {
            return false;
        }
        // On a synchronous device EndWriteback is rejected, and the page is still locked and ready to drop. On an
        // asynchronous device the write has unlocked the page, so it must be isolated again.
        return !take(new Reclaim.EndWriteback(page)) || take(new Reclaim.Isolate(page));
    }

    Outcome swapIn(Bulk.SwapIn call) {
        MmId mm = call.mm();
        cursor = call.page().index();
        for (int i = 0; i < call.len(); i++) {
            Va va = call.va().plus(i);
            if (pte(mm, va) instanceof Pte.Swap entry) {
                boolean cached = machine().cachedAt(entry.slot()) != null;
                boolean mapped = take(new SwapIn.Lookup(mm, va))
                        && (cached || take(new SwapIn.Read(mm, nextFreeFrame(), /* bypass= */ false)))
                        && take(new SwapIn.Map(mm));
                if (!mapped) {
                    return outcome();
                }
                freeSlotIfUnused(entry.slot());
            }
        }
        return Outcome.ok(machine());
    }

    Outcome swapoff(Bulk.Swapoff call) {
        if (!take(new Swapoff(call.device()))) {
            return outcome();
        }
        Bounds bounds = machine().bounds();
        cursor = call.page().index();
        for (MmId mm : machine().mms().keys()) {
            for (Va va : bounds.vaIds()) {
                if (pte(mm, va) instanceof Pte.Swap entry
                        && bounds.swapDeviceOf(entry.slot()).equals(call.device())) {
                    readIntoSwapCache(entry.slot());
                    take(new Unuse(mm, va));
                    freeSlotIfUnused(entry.slot());
                }
            }
        }
        for (Offset offset : bounds.offsetIds()) {
            SlotId slot = machine().file().swapped(offset);
            if (slot != null && bounds.swapDeviceOf(slot).equals(call.device())) {
                readIntoSwapCache(slot);
                take(new Shmem.Unuse(offset));
            }
        }
        bounds.slotsOf(call.device()).forEach(this::freeSlotIfUnused);
        take(new Swapoff.Finish(call.device()));
        return outcome();
    }

    /** Reads the slot's page into the swap cache, unless it is there already or no frame is free. */
    private void readIntoSwapCache(SlotId slot) {
        Pfn frame = machine().cachedAt(slot) == null ? nextFreeFrame() : null;
        if (frame != null) {
            take(new Readahead(slot, frame));
        }
    }

    /** Frees the slot if only its swap cache page keeps it, and no swap entry refers to it. */
    private void freeSlotIfUnused(SlotId slot) {
        Pfn cached = machine().cachedAt(slot);
        if (cached != null && machine().users(slot) == 0) {
            take(new FreeSwap(cached));
        }
    }

    private @Nullable Pte pte(MmId mm, Va va) {
        return machine().alive(mm) ? machine().mm(mm).ptes().get(va) : null;
    }

    private @Nullable Pfn nextFreeFrame() {
        return nextFree(machine().bounds().pfns(), machine()::free);
    }

    private @Nullable SlotId nextFreeSlot() {
        return nextFree(
                machine().bounds().slotIds(), slot -> machine().slot(slot).state() == SlotState.FREE);
    }

    private <I extends Id> @Nullable I nextFree(List<I> ids, Predicate<I> isFree) {
        while (cursor < ids.size() && !isFree.test(ids.get(cursor))) {
            cursor++;
        }
        return cursor < ids.size() ? ids.get(cursor) : null;
    }
}
