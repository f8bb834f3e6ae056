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
 * Runs a swap-out or swap-in of a range, or a whole swapoff (the {@link Bulk} calls that swap), as a sequence of the
 * model's ordinary operations. The inherited {@code take(op)} applies one operation, and returns whether it has
 * succeeded. {@code machine()} is the state reached so far, and {@code outcome()} adds the last operation's result.
 * {@code Alloc.OK} lets an operation's allocations succeed.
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

    /** Isolates the page from the LRU. Frees it if it can be unmapped and written, and otherwise puts it back. */
    private void swapOutPage(MmId mm, Va va, Pfn page) {
        boolean inSwapCache = machine().folio(page).cached();
        // AddToSwap gives the page a slot, and isolates it too.
        Op isolate = inSwapCache ? new Reclaim.Isolate(page) : new Reclaim.AddToSwap(page, nextFreeSlot());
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
        boolean unmapped = take(new Reclaim.Unmap(mm, va, /* dup= */ Op.Alloc.OK, /* tagalloc= */ Op.Alloc.OK));
        if (!unmapped || machine().mappings(page) > 0) {
            return false;
        }
        if (!machine().folio(page).dirty()) {
            return true;
        }
        boolean written = take(new Reclaim.Writeback(page, Op.Alloc.OK));
        if (!written || machine().free(page)) {
            return false;
        }
        // Only a write to an asynchronous device has a separate end. Otherwise EndWriteback is rejected.
        boolean wasAsynchronous = take(new Reclaim.EndWriteback(page));
        if (!wasAsynchronous) {
            return true; // the page is still locked and isolated
        }
        // An asynchronous write has unlocked the page, so it must be isolated again.
        return take(new Reclaim.Isolate(page));
    }

    Outcome swapIn(Bulk.SwapIn call) {
        MmId mm = call.mm();
        cursor = call.page().index();
        for (int i = 0; i < call.len(); i++) {
            Va va = call.va().plus(i);
            if (pte(mm, va) instanceof Pte.Swap entry) {
                boolean inSwapCache = machine().cachedAt(entry.slot()) != null;
                // A swap fault looks the slot up, reads the page unless it is in the swap cache, and maps it.
                boolean mapped = take(new SwapIn.Lookup(mm, va))
                        && (inSwapCache || take(new SwapIn.Read(mm, nextFreeFrame(), /* bypass= */ false)))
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
        // First swap in the processes' private pages.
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
        // Then swap in the pages of the model's one shmem file.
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

    /** Frees the slot if it has a page in the swap cache, but no swap entry refers to it any more. */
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

    /** Advances the cursor to a free slot or frame, and returns that. Returns null if none is left. */
    private <I extends Id> @Nullable I nextFree(List<I> ids, Predicate<I> isFree) {
        while (cursor < ids.size() && !isFree.test(ids.get(cursor))) {
            cursor++;
        }
        return cursor < ids.size() ? ids.get(cursor) : null;
    }
}
