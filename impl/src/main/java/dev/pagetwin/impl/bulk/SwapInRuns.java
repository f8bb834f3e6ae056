package dev.pagetwin.impl.bulk;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.arch.Guarantee;
import dev.pagetwin.impl.arch.UntaggedSlots;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.page.FrameWord;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.swap.SwapMap;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.SwapDeviceState;
import dev.pagetwin.spec.id.VpnNo;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The fast path of swap-in, for page faults and swapoff. A run is consecutive swap entries of one device, in VMAs with
 * equal flags. The fast loop stops at a slot with saved tags, which need the hooks.
 */
final class SwapInRuns extends PteRuns {
    /** The frames that {@link #swapInRun} has passed are all in use. */
    private @PfnNo int frameCursor = Ids.pfn(0);

    private final SinglePageSwapIn singlePage;

    /** Null if the design cannot tell which slots have no saved tags. */
    private final @Nullable UntaggedSlots untaggedSlotFinder;

    private final boolean canSkipOtherHooks;

    SwapInRuns(Core k, Set<Guarantee> guarantees, SinglePageSwapIn singlePage) {
        super(k, guarantees);
        this.singlePage = singlePage;
        boolean knowsUntaggedSlots = guarantees.contains(Guarantee.KNOWS_UNTAGGED_SLOTS);
        untaggedSlotFinder = knowsUntaggedSlots && k.arch instanceof UntaggedSlots store ? store : null;
        canSkipOtherHooks = guarantees.contains(Guarantee.READ_ONLY_RESTORES);
    }

    /**
     * Swaps in up to {@code max} pages, and returns their number. Stops at a slot that is shared or in the swap cache.
     *
     * @param fault true for a page fault, false for swapoff
     */
    int swapInRun(int mm, @VpnNo int va, int max, @PfnNo int firstFrame, boolean fault) {
        byte vma = k.mms.vma(mm, va);
        boolean canBatch = canSkipOtherHooks && setPteHookAtMostInitsTags() && maySwapIn(mm, vma, fault);
        frameCursor = firstFrame;
        if (!canBatch) {
            return 0;
        }
        int at = tables.index(mm, va);
        // Staying in one block of 512 PTEs lets us update its counters just once.
        int count = k.mms.vmaRunLength(mm, va, limitToBlock(at, max));
        long firstEntry = ptes[at];
        long template = k.mapping.swapInPte(mm, va, Ids.pfn(0));
        // If the new PTEs give access to tags, even a page without saved tags needs a hook, which initialises its tags.
        // That rules out the fast loop.
        boolean needsTagInit = setPteInitsTags && PteCodec.exposesTags(template);
        // A freed slot goes to the swap slot cache, if the kernel has one. Any swapoff turns that cache off.
        boolean toSlotCache = k.tuning.slotCache() && !swap.anyDeviceIs(SwapDeviceState.IN_SWAPOFF);
        int done = 0;
        while (done < count && PteCodec.isSwapLike(ptes[at + done], firstEntry)) {
            advanceToFreeFrame();
            if (!cursorIsAtUsableFrame()) {
                break;
            }
            int swappedIn = needsTagInit ? 0 : tryFastLoop(at + done, count - done, firstEntry, template, toSlotCache);
            if (swappedIn > 0) {
                frameCursor = Ids.pfn(frameCursor + swappedIn - 1);
                addToStatistics(FastLoop.SWAP_IN, swappedIn);
                done += swappedIn;
            } else {
                long pte = PteCodec.withPfn(template, frameCursor);
                boolean handled = swapInOne(mm, Ids.vpn(va + done), at + done, pte, needsTagInit, toSlotCache);
                if (!handled) {
                    break;
                }
                done++;
            }
        }
        // The loop has written the raw arrays, so update the counters and the PFN bounds.
        swap.accountForFreed(PteCodec.swapType(firstEntry), done, toSlotCache);
        // The cursor lies past the end of memory if no free frame was left.
        int framesExamined = Math.min(frameCursor + 1, frameWords.length) - firstFrame;
        tables.widenPfnBounds(mm, firstFrame, framesExamined);
        tables.updatePteCounts(at, firstEntry, template, done);
        return done;
    }

    private boolean maySwapIn(int mm, byte vma, boolean fault) {
        return fault ? singlePage.permitsReadFault(mm, vma) : !k.calls.writeLocked(mm);
    }

    private void advanceToFreeFrame() {
        int frame = frameCursor;
        while (frame < frameWords.length && !FrameWord.isFree(frameWords[frame])) {
            frame++;
        }
        frameCursor = Ids.pfn(frame);
    }

    private boolean cursorIsAtUsableFrame() {
        return frameCursor < frameWords.length && frameWords[frameCursor] == FrameWord.UNUSED;
    }

    private int tryFastLoop(int at, int count, long firstEntry, long template, boolean toSlotCache) {
        int max = Math.min(count, frameWords.length - frameCursor);
        if (untaggedSlotFinder == null) {
            return 0;
        }
        return swapInUntagged(
                ptes, at, max, firstEntry, template, frameWords, frameCursor, swap, untaggedSlotFinder, toSlotCache);
    }

    /**
     * The fast loop: swaps in slots without saved tags to consecutive frames. Returns the number of pages.
     *
     * @param template the new PTE, with PFN 0
     */
    private static int swapInUntagged(
            long[] ptes,
            int at,
            int count,
            long firstEntry,
            long template,
            long[] frameWords,
            int frame,
            SwapMap swap,
            UntaggedSlots untaggedSlotFinder,
            boolean toSlotCache) {
        // The slots from untaggedStart up to untaggedEnd, exclusive, are known to have no saved tags.
        int untaggedStart = 0;
        int untaggedEnd = 0;
        for (int i = 0; i < count; i++) {
            long pte = ptes[at + i];
            if (!PteCodec.isSwapLike(pte, firstEntry) || frameWords[frame + i] != FrameWord.UNUSED) {
                return i;
            }
            @SlotNo int slot = swap.slot(pte);
            if (!swap.hasOnlyOneSwapEntry(slot)) {
                return i;
            }
            if (slot < untaggedStart || slot >= untaggedEnd) {
                untaggedStart = slot;
                untaggedEnd = slot + untaggedSlotFinder.untaggedSlots(slot);
            }
            if (untaggedEnd == slot) {
                // This slot may have saved tags, so it needs the hooks.
                return i;
            }
            // The page is dirty, since its slot is freed and no copy in swap remains.
            frameWords[frame + i] =
                    FrameWord.ofNewPage(PteCodec.swapExclusive(pte), /* dirty= */ true, swap.data(slot));
            ptes[at + i] = PteCodec.advance(template, frame + i);
            // swapInRun() updates the counters of free slots afterwards.
            swap.freeUncounted(slot, toSlotCache);
        }
        return count;
    }

    /** Returns false, changing nothing, if the slot is shared or in the swap cache. */
    private boolean swapInOne(int mm, @VpnNo int va, int at, long pte, boolean needsTagInit, boolean toSlotCache) {
        @SlotNo int slot = swap.slot(ptes[at]);
        if (!swap.hasOnlyOneSwapEntry(slot)) {
            return false;
        }
        boolean exclusive = PteCodec.swapExclusive(ptes[at]);
        frameWords[frameCursor] = FrameWord.ofNewPage(exclusive, /* dirty= */ true, swap.data(slot));
        k.arch.swapRestore(slot, frameCursor);
        if (needsTagInit && !FrameWord.isTagged(frameWords[frameCursor])) {
            // No tags were restored, so this hook initialises them.
            k.arch.setPte(mm, va, pte);
        }
        ptes[at] = pte;
        // A slot in the slot cache is not free yet, so its saved tags stay for now.
        if (!toSlotCache) {
            k.arch.swapInvalidatePage(slot);
        }
        swap.freeUncounted(slot, toSlotCache);
        return true;
    }

    /** The last frame that {@link #swapInRun} examined, or the number of frames if it found none free. */
    int lastFrame() {
        return Math.min(frameCursor, frameWords.length);
    }
}
