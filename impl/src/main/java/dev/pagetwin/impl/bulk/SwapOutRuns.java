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
 * The fast path of reclaim: swaps out consecutive pages to consecutive slots. Each must be an order-0, unlocked page
 * whose only reference is one PTE. The fast loop stops at a tagged page, which needs the hook that saves tags.
 */
final class SwapOutRuns extends PteRuns {
    private final SinglePageSwapOut singlePage;

    /** Whether no hook is needed for an untagged page. */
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
        int slotsLeft = k.geometry.firstSlot(device) + k.geometry.slotsPerDevice() - slot;
        // Staying in one block of 512 PTEs lets us update its counters just once.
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
        // The loop has written the raw array, so update the PTE counters.
        tables.updatePteCounts(at, firstPte, swap.entry(slot, /* exclusive= */ false), i);
        return i;
    }

    /** The fast loop, for untagged pages, which have no tags to save. Returns the number of pages. */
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
            ptes[at + i] = PteCodec.swapAfter(entry, i, FrameWord.isExclusive(structPage));
        }
        return count;
    }

    /** Returns false, changing nothing, if the page or slot is not eligible. */
    private boolean swapOutOne(int at, @SlotNo int slot) {
        long pte = ptes[at];
        if (!isPresentNonContpte(pte) || !frames.isEasyToSwapOut(PteCodec.pfn(pte)) || !swap.isFree(slot)) {
            return false;
        }
        @PfnNo int pfn = PteCodec.pfn(pte);
        swap.duplicate(slot);
        ptes[at] = swap.entry(slot, frames.anonExclusive(pfn));
        singlePage.writeAndFree(pfn, slot);
        return true;
    }
}
