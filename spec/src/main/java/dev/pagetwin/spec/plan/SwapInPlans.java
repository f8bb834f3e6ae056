package dev.pagetwin.spec.plan;

import static dev.pagetwin.spec.plan.Plans.DONE;
import static dev.pagetwin.spec.plan.Plans.NEVER;
import static dev.pagetwin.spec.plan.Plans.WAIT;
import static dev.pagetwin.spec.plan.Plans.byRelease;
import static dev.pagetwin.spec.plan.Plans.first;
import static dev.pagetwin.spec.plan.Plans.given;
import static dev.pagetwin.spec.plan.Plans.orFailing;
import static dev.pagetwin.spec.plan.Plans.prefer;
import static dev.pagetwin.spec.plan.Plans.sequence;
import static dev.pagetwin.spec.plan.Plans.take;
import static dev.pagetwin.spec.plan.Plans.when;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.op.FreeSwap;
import dev.pagetwin.spec.op.LargeSwapIn;
import dev.pagetwin.spec.op.Shmem;
import dev.pagetwin.spec.op.SwapIn;
import dev.pagetwin.spec.op.SwapInFree;
import dev.pagetwin.spec.op.WritableSwapIn;
import dev.pagetwin.spec.state.Call.SwappingIn;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import java.util.Objects;

/** A fault on a page in swap. Readahead of its neighbours is left out. */
record SwapInPlans(MmId mm, Va va, boolean write, FolioSizes sizes, Plan outOfMemory) {
    /** {@code do_swap_page}. */
    Plan anonymous() {
        Plan read = prefer(readLarge(true), readLarge(false), readPage(true), readPage(false));
        return sequence(take(new SwapIn.Lookup(mm, va)), readAndThen(read, map()));
    }

    /** {@code shmem_swapin_folio}, which leaves the page in the page cache. */
    Plan shmem() {
        return sequence(take(new Shmem.Lookup(mm, va)), readAndThen(readPage(false), take(new Shmem.SwapIn(mm))));
    }

    /** Reads the page unless the lookup has found it. If that fails, or another task was faster, the fault ends. */
    private Plan readAndThen(Plan read, Plan end) {
        Plan failure = sequence(take(new SwapIn.Read(mm, null, /* bypass= */ false)), outOfMemory);
        return given(m -> {
            SwappingIn fault = m.call(mm, SwappingIn.class);
            if (fault.page() != null) {
                return end;
            }
            return m.claimed(fault.slot())
                    ? WAIT
                    : first(take(new SwapIn.Retry(mm)), orFailing(sequence(read, end), failure));
        });
    }

    private Plan readPage(boolean bypass) {
        return Allocation.forSwapRead(0, page -> new SwapIn.Read(mm, page, bypass));
    }

    private Plan readLarge(boolean bypass) {
        return sizes.largest(order -> when(
                m -> m.bounds().profile().device() == Profile.Device.SYNC && hasConsecutiveEntries(m, order),
                Allocation.forSwapRead(order, page -> new LargeSwapIn.Read(mm, page, order, bypass)),
                NEVER));
    }

    /** {@code can_swapin_thp}. */
    private boolean hasConsecutiveEntries(Machine m, int order) {
        Va start = FolioSizes.alignDown(va, order);
        Pte.Swap head = m.mm(mm).swap(start);
        if (head == null || !m.bounds().inRange(start, 1 << order)) {
            return false;
        }
        for (int i = 1; i < 1 << order; i++) {
            if (!Objects.equals(
                    m.mm(mm).swap(start.plus(i)), new Pte.Swap(head.slot().plus(i), head.exclusive()))) {
                return false;
            }
        }
        return true;
    }

    private Plan map() {
        Plan writable = take(new WritableSwapIn(mm, /* large= */ false));
        Plan slotFirst = sequence(take(new SwapInFree.Slot(mm)), prefer(writable, take(new SwapInFree.SetPte(mm))));
        Plan pteFirst = prefer(
                take(new WritableSwapIn(mm, /* large= */ true)),
                take(new LargeSwapIn.Map(mm)),
                writable,
                take(new SwapIn.Map(mm)));
        return sequence(write ? prefer(slotFirst, pteFirst) : prefer(pteFirst, slotFirst), given(this::freeSlot));
    }

    /** {@code should_try_to_free_swap}. Linux 7.3 keeps no slot on a synchronous device. */
    private Plan freeSlot(Machine m) {
        Pte.Present pte = m.mm(mm).present(va);
        if (pte == null || new FreeSwap(pte.page()).guard(m) != null) {
            return DONE;
        }
        Rmap rmap = Rmap.of(m, pte.page());
        Plan free = take(new FreeSwap(rmap.head()));
        if (rmap.isMlocked(m) || write && !rmap.isShared(m)) {
            return prefer(free, DONE);
        }
        return m.bounds().profile().device() == Profile.Device.SYNC ? byRelease(DONE, free) : prefer(DONE, free);
    }
}
