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
 * Speeds up the swap-out of many pages. These methods reach the same state as the simulated kernel's ordinary reclaim
 * code, but with less work. There are two entry points:
 *
 * <ul>
 *   <li>{@link #swapOutRun} swaps out a <em>run</em> of consecutive pages to consecutive slots. It skips most arch
 *       hooks, and so runs only if the arch code guarantees that they would do nothing.
 *   <li>{@link #swapOut} swaps out one page, and needs no such guarantee.
 * </ul>
 *
 * <p>Both accept only a <em>private</em> page: an order-0, unlocked, swappable page whose only reference is one PTE.
 * The PTE must be <em>simple</em>: it maps neither the zero page nor a part of a contpte block.
 *
 * <p>The code works directly on two inherited arrays. {@code ptes} has the PTEs of all address spaces, and {@code at}
 * is an index into it. {@code frameWords} has each frame's {@code struct page} as one long.
 */
final class SwapOutRuns extends PteRuns {
    /** Used only to free pages. */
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
     * Swaps out up to {@code max} pages from {@code va} to the slots from {@code slot} on, unless the VMA has
     * {@code VM_LOCKED}. Returns the number of pages.
     */
    int swapOutRun(int mm, @VpnNo int va, int max, @SlotNo int slot) {
        byte vma = k.mms.vma(mm, va);
        boolean canSkipHooks = unmapHooksAreNoOps && skipsUntagged && freeClearsFlags;
        // These conditions cannot change during the run, so they are tested only once. wordsHoldAllState() means that
        // no page is pinned or has a migration destination, which the fast loop could not see in frameWords.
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
        int slotsLeft = k.geometry.firstSlot(device) + k.geometry.slotsPerDevice() - slot;
        // The run also ends where the VMA flags change, and at the end of its block of 512 PTEs. The page tables keep
        // counters for each such block, so one update of the counters suffices below.
        int count = k.mms.vmaRunLength(mm, va, limitToBlock(at, Math.min(max, slotsLeft)));
        long firstPte = ptes[at];
        int i = 0;
        // The fast loop stops at a tagged page. That page is swapped out alone, and then the fast loop goes on.
        while (i < count) {
            int swappedOut = swapOutUntagged(ptes, at + i, count - i, frameWords, swap, Ids.slot(slot + i));
            swap.accountForAllocated(device, swappedOut);
            // countBatched() updates a statistic, and returns its second argument.
            i += countBatched(FastLoop.SWAP_OUT, swappedOut);
            boolean swappedOutAnother = i < count && swapOutOne(at + i, Ids.slot(slot + i));
            if (!swappedOutAnother) {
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
            boolean isPrivateAndUntagged = FrameWord.isPrivate(structPage) && !FrameWord.isTagged(structPage);
            if (!isPrivateAndUntagged || !swap.isFree(Ids.slot(slot + i))) {
                return i;
            }
            // The caller adds these slots to the device's count of used slots.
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
        // Take the free slot, by raising its swap count from 0 to 1.
        swap.duplicate(slot);
        ptes[at] = swap.entry(slot, frames.anonExclusive(pfn));
        writeAndFree(pfn, slot);
        return true;
    }

    /**
     * Writes out and frees a page whose PTE has just become a swap entry. If saving its tags fails, the page is put in
     * the swap cache instead.
     */
    private void writeAndFree(@PfnNo int pfn, @SlotNo int slot) {
        // The hook may allocate memory only between these two calls. NEVER means that no failure is injected.
        k.tagAccess.beginAllocations(FailNth.NEVER);
        boolean saved = k.arch.prepareToSwapFolio(pfn, slot, /* pages= */ 1);
        k.tagAccess.endAllocations();
        if (saved) {
            swap.setData(slot, frames.data(pfn));
            zap.free(pfn);
        } else {
            // Drop the old PTE's mapping and reference.
            frames.drop(pfn, /* dirty= */ true);
            k.release.addToSwapCache(pfn, slot);
        }
    }

    // ---- a page at a time

    /** Whether reclaim may unmap pages of the address space: no call in progress holds a page table lock. */
    boolean permitsReclaim(int mm) {
        // The lock is held by a THP collapse, and by an mprotect that has found a page untagged or is clearing its
        // tags.
        return !k.calls.is(mm, CallKind.COLLAPSING) && !k.calls.clearing(mm) && !k.calls.sawUntagged(mm);
    }

    /**
     * Swaps out one page, doing all the work from {@code add_to_swap} to {@code __remove_mapping}. Returns false,
     * changing nothing, if the page or the slot is not eligible.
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

    /** Whether the slot is free, its device is on, and no device of higher priority has room. */
    private boolean canAllocateSlot(@SlotNo int slot) {
        // The guard returns the reason for a rejection, or null if there is none.
        return k.guards.canAllocSlots(slot, /* order= */ 0) == null;
    }

    private void replacePte(int at, long oldPte, long newPte) {
        ptes[at] = newPte;
        tables.changedAll(at, oldPte, newPte, /* count= */ 1);
    }

    /**
     * Swaps out one page through the swap cache, and calls all hooks. The arch code may save the tags when the page is
     * unmapped, or when it is written. If saving fails at either point, the page stays in memory.
     */
    private void unmapWithHooks(int mm, @VpnNo int va, long pte, @PfnNo int pfn, @SlotNo int slot) {
        k.release.addToSwapCache(pfn, slot);
        frames.setDirty(pfn, true);
        swap.duplicate(slot);
        k.tagAccess.beginAllocations(FailNth.NEVER);
        boolean saved = k.arch.unmapOne(mm, va, pte, pfn, slot);
        k.tagAccess.endAllocations();
        if (!saved) {
            // The PTE stays, so undo swap.duplicate().
            k.release.swapFree(slot);
            return;
        }
        k.mms.setPte(mm, va, swap.entry(slot, frames.anonExclusive(pfn)));
        // Drop the mapping and its reference.
        frames.drop(pfn, /* dirty= */ false);
        k.tagAccess.beginAllocations(FailNth.NEVER);
        boolean readyToWrite = k.arch.prepareToSwapFolio(pfn, slot, /* pages= */ 1);
        if (readyToWrite) {
            swap.setData(slot, frames.data(pfn));
            k.arch.swapCacheDropped(pfn, slot);
            k.release.deleteFromSwapCache(pfn);
        }
        k.tagAccess.endAllocations();
    }
}
