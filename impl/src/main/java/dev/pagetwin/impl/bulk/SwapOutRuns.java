package dev.pagetwin.impl.bulk;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.arch.Guarantee;
import dev.pagetwin.impl.mm.CallKind;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.mm.VmaFlags;
import dev.pagetwin.impl.page.FrameWord;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.FailNth;
import dev.pagetwin.impl.swap.SwapMap;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;
import java.util.Set;

/**
 * The fast paths for swap-out to consecutive slots. {@link #swapOutRun} handles a run of pages, as {@link PteRuns}
 * describes. {@link #swapOut} handles one page, and works for any design (the arch code under test).
 *
 * <p>A run allocates from one swap device and frees no slot. So three things cannot change during a run, and are read
 * only once: the preconditions of reclaim, the states of the devices, and whether a device of higher priority has free
 * space.
 *
 * <p>{@code ptes} has the PTEs of all address spaces, and {@code at} is an index into it. {@code frameWords} has each
 * frame's {@code struct page} as one long. Both are inherited. {@code limitToBlock} ends a run where its group of PTE
 * counters ends, and {@code countBatched} updates a statistic and returns its second argument.
 */
final class SwapOutRuns extends PteRuns {
    private final ZapRuns zap;

    /** Whether the hooks for unmapping a page and dropping it from the swap cache do nothing. */
    private final boolean unmapHooksAreNoOps;

    /** Whether the swap-out hook does nothing for an untagged page. */
    private final boolean skipsUntagged;

    /** Whether the hook for freeing a page only clears its tag flags. */
    private final boolean freeClearsFlags;

    SwapOutRuns(Core k, Set<Guarantee> guarantees, ZapRuns zap) {
        super(k, guarantees);
        this.zap = zap;
        unmapHooksAreNoOps = guarantees.contains(Guarantee.UNMAP_IDLE);
        skipsUntagged = guarantees.contains(Guarantee.SAVE_SKIPS_UNTAGGED);
        freeClearsFlags = guarantees.contains(Guarantee.FREE_CLEARS_FLAGS);
    }

    // ---- a run of pages

    /**
     * Swaps out singly referenced pages outside {@code VM_LOCKED} VMAs to consecutive slots. Returns the number of
     * pages.
     */
    int swapOutRun(int mm, @VpnNo int va, int max, @SlotNo int slot) {
        byte vma = k.mms.vma(mm, va);
        boolean canSkipHooks = unmapHooksAreNoOps && skipsUntagged && freeClearsFlags;
        boolean canBatch = canSkipHooks
                && frames.wordsHoldAllState()
                && !VmaFlags.locked(vma)
                && permitsReclaim(mm)
                && canAllocateSlot(slot);
        if (!canBatch) {
            return 0;
        }
        int at = tables.index(mm, va);
        int device = k.geometry.swapDeviceOf(slot);
        // The slots that are left on this swap device, beyond which the run must not go.
        int slots = k.geometry.firstSlot(device) + k.geometry.slotsPerDevice() - slot;
        int count = k.mms.vmaRunLength(mm, va, limitToBlock(at, Math.min(max, slots)));
        long firstPte = ptes[at];
        int i = 0;
        // The fast loop stops at a tagged page. That page is swapped out alone, and then the fast loop goes on.
        while (i < count) {
            int swappedOut = swapOutUntagged(ptes, at + i, count - i, frameWords, swap, Ids.slot(slot + i));
            swap.countAllocated(device, swappedOut);
            i += countBatched(FastLoop.SWAP_OUT, swappedOut);
            if (i == count || !swapOutOne(at + i, Ids.slot(slot + i))) {
                break;
            }
            i++;
        }
        // The loop has written the raw array. Bring the PTE counters up to date.
        tables.changedAll(at, firstPte, swap.entry(slot, /* exclusive= */ false), i);
        return i;
    }

    /**
     * The fast loop, for untagged pages, which have no tags to save. Moves each page's data to its slot, frees the
     * frame and writes the swap entry. Returns the number of pages.
     */
    private static int swapOutUntagged(
            long[] ptes, int at, int count, long[] frameWords, SwapMap swap, @SlotNo int slot) {
        long entry = swap.entry(slot, /* exclusive= */ false);
        for (int i = 0; i < count; i++) {
            long pte = ptes[at + i];
            if (!isSimplePresent(pte)) {
                return i;
            }
            int pfn = PteCodec.pfn(pte);
            long structPage = frameWords[pfn];
            // "Private" means that this PTE holds the only reference to an ordinary anonymous page.
            boolean isPrivateAndUntagged = FrameWord.isPrivate(structPage) && !FrameWord.isTagged(structPage);
            if (!isPrivateAndUntagged || !swap.isFree(Ids.slot(slot + i))) {
                return i;
            }
            swap.allocateUncounted(Ids.slot(slot + i), FrameWord.data(structPage));
            frameWords[pfn] = FrameWord.UNUSED;
            // The swap entry for the slot that lies i slots after the first.
            ptes[at + i] = PteCodec.swapAfter(entry, i, FrameWord.isExclusive(structPage));
        }
        return count;
    }

    /** Swaps out one page that may have tags. Returns false, changing nothing, if the page or slot is not eligible. */
    private boolean swapOutOne(int at, @SlotNo int slot) {
        long pte = ptes[at];
        if (!isSimplePresent(pte) || !frames.isPrivate(PteCodec.pfn(pte)) || !swap.isFree(slot)) {
            return false;
        }
        @PfnNo int pfn = PteCodec.pfn(pte);
        swap.duplicate(slot);
        ptes[at] = swap.entry(slot, frames.anonExclusive(pfn));
        writeAndFree(pfn, slot);
        return true;
    }

    /** Writes out and frees an unmapped page. If saving its tags fails, it stays in the swap cache. */
    private void writeAndFree(@PfnNo int pfn, @SlotNo int slot) {
        k.tagAccess.beginAllocations(FailNth.NEVER);
        boolean saved = k.arch.prepareToSwapFolio(pfn, slot, /* pages= */ 1);
        k.tagAccess.endAllocations();
        if (saved) {
            swap.setData(slot, frames.data(pfn));
            zap.free(pfn);
        } else {
            frames.drop(pfn, /* dirty= */ true);
            k.release.addToSwapCache(pfn, slot);
        }
    }

    // ---- a page at a time

    /** Whether reclaim may unmap pages of the address space: no call in progress holds a page table lock. */
    boolean permitsReclaim(int mm) {
        // clearing() and sawUntagged() mean that an mprotect is between two steps for one PTE.
        return !k.calls.is(mm, CallKind.COLLAPSING) && !k.calls.clearing(mm) && !k.calls.sawUntagged(mm);
    }

    /**
     * Swaps out a singly referenced page, from {@code add_to_swap} to {@code __remove_mapping}. Returns false if it is
     * not eligible.
     */
    boolean swapOut(int mm, @VpnNo int va, @SlotNo int slot) {
        long pte = k.mms.pte(mm, va);
        @PfnNo int pfn = PteCodec.pfn(pte);
        boolean eligible = isSimplePresent(pte)
                && frames.isPrivate(pfn)
                && !VmaFlags.locked(k.mms.vma(mm, va))
                && canAllocateSlot(slot);
        if (!eligible) {
            return false;
        }
        if (!unmapHooksAreNoOps) {
            unmapWithHooks(mm, va, pte, pfn, slot);
            return true;
        }
        swap.duplicate(slot);
        replacePte(tables.index(mm, va), pte, swap.entry(slot, frames.anonExclusive(pfn)));
        writeAndFree(pfn, slot);
        return true;
    }

    private boolean canAllocateSlot(@SlotNo int slot) {
        return k.guards.canAllocSlots(slot, /* order= */ 0) == null;
    }

    private void replacePte(int at, long oldPte, long newPte) {
        ptes[at] = newPte;
        tables.changedAll(at, oldPte, newPte, /* count= */ 1);
    }

    /** Swap-out that also calls the unmap and swap cache removal hooks. */
    private void unmapWithHooks(int mm, @VpnNo int va, long pte, @PfnNo int pfn, @SlotNo int slot) {
        k.release.addToSwapCache(pfn, slot);
        frames.setDirty(pfn, true);
        swap.duplicate(slot);
        k.tagAccess.beginAllocations(FailNth.NEVER);
        boolean saved = k.arch.unmapOne(mm, va, pte, pfn, slot);
        k.tagAccess.endAllocations();
        if (!saved) {
            k.release.swapFree(slot);
            return;
        }
        k.mms.setPte(mm, va, swap.entry(slot, frames.anonExclusive(pfn)));
        // Drop the mapping and its reference.
        frames.drop(pfn, /* dirty= */ false);
        k.tagAccess.beginAllocations(FailNth.NEVER);
        if (k.arch.prepareToSwapFolio(pfn, slot, /* pages= */ 1)) {
            swap.setData(slot, frames.data(pfn));
            k.arch.swapCacheDropped(pfn, slot);
            k.release.deleteFromSwapCache(pfn);
        }
        k.tagAccess.endAllocations();
    }
}
