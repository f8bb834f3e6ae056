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

/** The operations of the {@link Bulk} calls that swap. Their search for a free slot or frame never goes back. */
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
                Pfn page = entry.page();
                if (take(
                        machine().folio(page).cached()
                                ? new Reclaim.Isolate(page)
                                : new Reclaim.AddToSwap(page, freeSlot()))) {
                    take(
                            unmapAndWrite(call.mm(), va, page)
                                    ? new Reclaim.Drop(page, /* busy= */ false)
                                    : new Reclaim.Putback(page));
                }
            }
        }
        return Outcome.ok(machine());
    }

    /** Returns whether reclaim may drop the page. */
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
                        && (cached || take(new SwapIn.Read(mm, freeFrame(), /* bypass= */ false)))
                        && take(new SwapIn.Map(mm));
                if (!mapped) {
                    return outcome();
                }
                freeSwap(entry.slot());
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
                    read(entry.slot());
                    take(new Unuse(mm, va));
                    freeSwap(entry.slot());
                }
            }
        }
        for (Offset offset : bounds.offsetIds()) {
            SlotId slot = machine().file().swapped(offset);
            if (slot != null && bounds.swapDeviceOf(slot).equals(call.device())) {
                read(slot);
                take(new Shmem.Unuse(offset));
            }
        }
        bounds.slotsOf(call.device()).forEach(this::freeSwap);
        take(new Swapoff.Finish(call.device()));
        return outcome();
    }

    private void read(SlotId slot) {
        Pfn frame = machine().cachedAt(slot) == null ? freeFrame() : null;
        if (frame != null) {
            take(new Readahead(slot, frame));
        }
    }

    private void freeSwap(SlotId slot) {
        Pfn cached = machine().cachedAt(slot);
        if (cached != null && machine().users(slot) == 0) {
            take(new FreeSwap(cached));
        }
    }

    private @Nullable Pte pte(MmId mm, Va va) {
        return machine().alive(mm) ? machine().mm(mm).ptes().get(va) : null;
    }

    private @Nullable Pfn freeFrame() {
        return nextFree(machine().bounds().pfns(), machine()::free);
    }

    private @Nullable SlotId freeSlot() {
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
