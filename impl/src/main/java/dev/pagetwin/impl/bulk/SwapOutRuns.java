package dev.pagetwin.impl.bulk;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.arch.Guarantee;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.mm.VmaFlags;
import dev.pagetwin.impl.page.FrameWord;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.swap.SwapMap;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;
import java.util.Set;

/**
 * Speeds up reclaim, by swapping out a <em>run</em> of consecutive pages to consecutive slots at once. The result is
 * that of the simulated kernel's ordinary code. Most arch hooks are skipped, so the arch code must guarantee that they
 * would do nothing.
 *
 * <p>Only the common case is handled: an order-0, unlocked page whose only reference is one PTE. A <em>fast loop</em>
 * swaps out the pages that have no memory tags. It stops at a tagged page, which {@link #swapOutOne} swaps out with the
 * hook that saves tags. Then the fast loop goes on.
 *
 * <p>For speed, the code works directly on two inherited arrays. {@code ptes} has the PTEs of all address spaces, and
 * {@code at} is an index into it. {@code frameWords} has each frame's {@code struct page} as one long.
 */
final class SwapOutRuns extends PteRuns {
    private final SinglePageSwapOut singlePage;

    /**
     * Whether no hook is needed for an untagged page. The hooks that unmap it, save its tags and drop it from the swap
     * cache then do nothing, and the hook that frees it only clears its tag flags.
     */
    private final boolean canSkipHooks;

    SwapOutRuns(Core k, Set<Guarantee> guarantees, SinglePageSwapOut singlePage) {
        super(k, guarantees);
        this.singlePage = singlePage;
        canSkipHooks = guarantees.contains(Guarantee.UNMAP_IDLE)
                && guarantees.contains(Guarantee.SAVE_SKIPS_UNTAGGED)
                && guarantees.contains(Guarantee.FREE_CLEARS_FLAGS);
    }

    /**
     * Swaps out up to {@code max} pages from {@code va} to the slots from {@code slot} on, unless the VMA has
     * {@code VM_LOCKED}. Returns the number of pages.
     */
    int swapOutRun(int mm, @VpnNo int va, int max, @SlotNo int slot) {
        byte vma = k.mms.vma(mm, va);
        // These conditions cannot change during the run, so they are tested only once.
        boolean canBatch = canSkipHooks
                && frames.noPinsOrMigrations()
                && !VmaFlags.locked(vma)
                && singlePage.permitsReclaim(mm)
                && singlePage.canAllocateSlot(slot);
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
        while (i < count) {
            int swappedOut = swapOutUntagged(ptes, at + i, count - i, frameWords, swap, Ids.slot(slot + i));
            swap.accountForAllocated(device, swappedOut);
            addToStatistics(FastLoop.SWAP_OUT, swappedOut);
            i += swappedOut;
            boolean swappedOutAnother = i < count && swapOutOne(at + i, Ids.slot(slot + i));
            if (!swappedOutAnother) {
                break;
            }
            i++;
        }
        // The loop has written the raw array. Bring the PTE counters up to date.
        tables.updatePteCounts(at, firstPte, swap.entry(slot, /* exclusive= */ false), i);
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
            if (!isPresentNonContpte(pte)) {
                return i;
            }
            int pfn = PteCodec.pfn(pte);
            long structPage = frameWords[pfn];
            boolean needsNoHook = FrameWord.isEasyToSwapOut(structPage) && !FrameWord.isTagged(structPage);
            if (!needsNoHook || !swap.isFree(Ids.slot(slot + i))) {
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
        if (!isPresentNonContpte(pte) || !frames.isEasyToSwapOut(PteCodec.pfn(pte)) || !swap.isFree(slot)) {
            return false;
        }
        @PfnNo int pfn = PteCodec.pfn(pte);
        // Take the free slot, by raising its swap count from 0 to 1.
        swap.duplicate(slot);
        ptes[at] = swap.entry(slot, frames.anonExclusive(pfn));
        singlePage.writeAndFree(pfn, slot);
        return true;
    }
}
