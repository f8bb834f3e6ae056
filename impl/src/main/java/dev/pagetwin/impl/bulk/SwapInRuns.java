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
 * Speeds up page faults and swapoff, by swapping in a <em>run</em> of pages at once: consecutive swap entries of one
 * swap device, in VMAs with equal flags. The result is that of the simulated kernel's ordinary code, but the arch hooks
 * that are guaranteed to do nothing are skipped.
 *
 * <p>For example, take ten swap entries in a VMA without {@code VM_MTE}, of which only the fourth has saved memory
 * tags. The <em>fast loop</em>, {@link #swapInUntagged}, calls no hooks. It swaps in three pages and stops.
 * {@link #swapInOne} swaps in the fourth page, with the hooks that restore and free its saved tags. Then the fast loop
 * goes on with the last six.
 *
 * <p>For speed, the code works directly on two inherited arrays. {@code ptes} has the PTEs of all address spaces, and
 * {@code at} is an index into it. {@code frameWords} has each frame's {@code struct page} as one long.
 */
final class SwapInRuns extends PteRuns {
    /** Where {@link #swapInRun} looks for the next free frame. The frames that it has passed are all in use. */
    private @PfnNo int frameCursor = Ids.pfn(0);

    /** Decides whether a fault may start. */
    private final SinglePageSwapIn singlePage;

    /** Tells which slots have no saved tags, or null if the arch code cannot tell. */
    private final @Nullable UntaggedSlots untaggedSlotFinder;

    /** Whether the arch code guarantees that a swap-in needs only the hooks that restore and initialise tags. */
    private final boolean canSkipOtherHooks;

    SwapInRuns(Core k, Set<Guarantee> guarantees, SinglePageSwapIn singlePage) {
        super(k, guarantees);
        this.singlePage = singlePage;
        boolean knowsUntaggedSlots = guarantees.contains(Guarantee.KNOWS_UNTAGGED_SLOTS);
        untaggedSlotFinder = knowsUntaggedSlots && k.arch instanceof UntaggedSlots store ? store : null;
        // This guarantee says that reading a page from swap does nothing but restore its tags.
        canSkipOtherHooks = guarantees.contains(Guarantee.READ_ONLY_RESTORES);
    }

    /**
     * Swaps in up to {@code max} pages from {@code va}, into the free frames from {@code firstFrame} on. Stops at a
     * slot that is shared or in the swap cache. Returns the number of pages.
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
        // The page tables keep counters for each block of 512 PTEs. Staying in one block lets us update them just once.
        int count = k.mms.vmaRunLength(mm, va, limitToBlock(at, max));
        long firstEntry = ptes[at];
        // The new PTE of every page, except for its PFN.
        long template = k.mapping.swapInPte(mm, va, Ids.pfn(0));
        // If the new PTEs give access to tags, even a page without saved tags needs a hook, which initialises its tags.
        // That rules out the fast loop.
        boolean needsTagInit = setPteInitsTags && PteCodec.exposesTags(template);
        // A freed slot goes to the swap slot cache, if the kernel has one. Any swapoff turns that cache off.
        boolean toSlotCache = k.tuning.slotCache() && !swap.anyDeviceIs(SwapDeviceState.IN_SWAPOFF);
        int done = 0;
        // Go on while the next PTE is a swap entry of the same device, and a frame is available.
        while (done < count && PteCodec.isSwapLike(ptes[at + done], firstEntry)) {
            advanceToFreeFrame();
            if (!cursorIsAtUsableFrame()) {
                break;
            }
            int swappedIn = needsTagInit ? 0 : tryFastLoop(at + done, count - done, firstEntry, template, toSlotCache);
            if (swappedIn > 0) {
                // Leave the cursor at the last frame that was used.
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
        // The loop has written the raw arrays. Bring the counters and the range of mapped PFNs up to date.
        swap.accountForFreed(PteCodec.swapType(firstEntry), done, toSlotCache);
        // The cursor lies past the end of memory if no free frame was left.
        int framesExamined = Math.min(frameCursor + 1, frameWords.length) - firstFrame;
        tables.widenPfnBounds(mm, firstFrame, framesExamined);
        tables.updatePteCounts(at, firstEntry, template, done);
        return done;
    }

    /**
     * Whether the locks and the VMA's flags permit the swap-in. It is for a page fault if {@code fault}, and otherwise
     * for swapoff.
     */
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

    /** Whether the search has found a free frame, and that frame has no flags left over from its last use. */
    private boolean cursorIsAtUsableFrame() {
        return frameCursor < frameWords.length && frameWords[frameCursor] == FrameWord.UNUSED;
    }

    /** Runs the fast loop from {@link #frameCursor}, if the arch code allows it. Returns the number of pages. */
    private int tryFastLoop(int at, int count, long firstEntry, long template, boolean toSlotCache) {
        int max = Math.min(count, frameWords.length - frameCursor);
        if (untaggedSlotFinder == null) {
            return 0;
        }
        return swapInUntagged(
                ptes, at, max, firstEntry, template, frameWords, frameCursor, swap, untaggedSlotFinder, toSlotCache);
    }

    /**
     * The fast loop: swaps in slots without saved tags to consecutive frames, and skips the hooks that restore and free
     * saved tags. Returns the number of pages.
     *
     * @param firstEntry the run's first swap entry, which gives the swap device
     * @param template the new PTE, with PFN 0
     * @param toSlotCache whether freed slots go to the swap slot cache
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
                // The slot is shared or in the swap cache.
                return i;
            }
            // For a slot outside the known range, ask how many slots from there on have no saved tags.
            if (slot < untaggedStart || slot >= untaggedEnd) {
                untaggedStart = slot;
                untaggedEnd = slot + untaggedSlotFinder.untaggedSlots(slot);
            }
            if (untaggedEnd == slot) {
                // The answer was 0. This slot may have saved tags, so it needs the hooks.
                return i;
            }
            // The page is dirty, since its slot is freed and no copy in swap remains.
            frameWords[frame + i] =
                    FrameWord.ofNewPage(PteCodec.swapExclusive(pte), /* dirty= */ true, swap.data(slot));
            // The template has PFN 0, so advancing it sets the PFN.
            ptes[at + i] = PteCodec.advance(template, frame + i);
            // swapInRun() updates the counters of free slots afterwards.
            swap.freeUncounted(slot, toSlotCache);
        }
        return count;
    }

    /**
     * Swaps in one slot to the frame at the cursor, and restores its tags. Returns false, changing nothing, if the slot
     * is shared or in the swap cache.
     */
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
