package dev.pagetwin.impl.bulk;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.arch.Guarantee;
import dev.pagetwin.impl.arch.UntaggedSlots;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.mm.VmaFlags;
import dev.pagetwin.impl.page.FrameWord;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.swap.Readahead;
import dev.pagetwin.impl.swap.SwapMap;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.SwapDeviceState;
import dev.pagetwin.spec.id.VpnNo;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Speeds up the swap-in of many pages, by page faults or by swapoff. These methods reach the same state as the
 * simulated kernel's ordinary code, but with less work. They skip those arch hooks that the arch code guarantees to
 * have no effect. There are three levels, from the fastest:
 *
 * <ol>
 *   <li>{@code swapInUntagged}, the <em>fast loop</em>, handles many slots whose pages had no memory tags to save at
 *       swap-out. It calls no hooks.
 *   <li>{@code swapInOne} handles one slot, and calls only the hooks that restore and free its saved tags.
 *   <li>{@link #swapIn} handles one slot, even a slot that several PTEs share, and calls all hooks.
 * </ol>
 *
 * <p>{@link #swapInRun} uses the first two for a <em>run</em>: consecutive swap entries of one swap device, in VMAs
 * with equal flags. For example, take ten swap entries of which only the fourth has saved tags. The fast loop swaps in
 * three pages and stops. {@code swapInOne} swaps in the fourth page, and the fast loop goes on with the last six.
 *
 * <p>For speed, the code writes two inherited arrays directly. {@code ptes} has the PTEs of all address spaces, and
 * {@code at} is an index into it. {@code frameWords} has each frame's {@code struct page} as one long. A free frame may
 * have flags left over from its last use. A run uses only free frames without such flags ({@code FrameWord.UNUSED}).
 */
final class SwapInRuns extends PteRuns {
    /** Where {@link #swapInRun} looks for the next free frame. The frames that it has passed are all in use. */
    private @PfnNo int frameCursor = Ids.pfn(0);

    /** Tells which slots have no saved tags, or null if the arch code cannot tell. */
    private final @Nullable UntaggedSlots untaggedSlotFinder;

    /** Whether the arch code guarantees that a swap-in needs only the hooks that restore and initialise tags. */
    private final boolean canSkipOtherHooks;

    SwapInRuns(Core k, Set<Guarantee> guarantees) {
        super(k, guarantees);
        boolean knowsUntaggedSlots = guarantees.contains(Guarantee.KNOWS_UNTAGGED_SLOTS);
        untaggedSlotFinder = knowsUntaggedSlots && k.arch instanceof UntaggedSlots store ? store : null;
        // This guarantee says that reading a page from swap does nothing but restore its tags.
        canSkipOtherHooks = guarantees.contains(Guarantee.READ_ONLY_RESTORES);
    }

    // ---- a run of pages

    /**
     * Swaps in up to {@code max} pages from {@code va}, into the free frames from {@code firstFrame} on. Stops at a
     * slot that is shared or in the swap cache. Returns the number of pages.
     *
     * @param fault true for a page fault, false for swapoff
     */
    int swapInRun(int mm, @VpnNo int va, int max, @PfnNo int firstFrame, boolean fault) {
        byte vma = k.mms.vma(mm, va);
        // setPteAtMostInitsTags() means that the hook for setting a PTE does nothing but initialise a page's tags.
        boolean canBatch = canSkipOtherHooks && setPteAtMostInitsTags() && maySwapIn(mm, vma, fault);
        frameCursor = firstFrame;
        if (!canBatch) {
            return 0;
        }
        int at = tables.index(mm, va);
        // The page tables keep counters for each block of 512 PTEs. The run stays within one block, so that one update
        // of the counters suffices below.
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
        while (done < count && PteCodec.isSwapLike(ptes[at + done], firstEntry) && advanceToFreeFrame()) {
            int swappedIn = needsTagInit ? 0 : tryFastLoop(at + done, count - done, firstEntry, template, toSlotCache);
            if (swappedIn > 0) {
                // Leave the cursor at the last frame that was used.
                frameCursor = Ids.pfn(frameCursor + swappedIn - 1);
                // countBatched() updates a statistic, and returns its second argument.
                done += countBatched(FastLoop.SWAP_IN, swappedIn);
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
        tables.changedAll(at, firstEntry, template, done);
        return done;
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
            frameWords[frame + i] = FrameWord.mapped(PteCodec.swapExclusive(pte), /* dirty= */ true, swap.data(slot));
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
        frameWords[frameCursor] = FrameWord.mapped(exclusive, /* dirty= */ true, swap.data(slot));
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

    /** The last frame that {@link #swapInRun} examined. The frames that it passed before are all in use. */
    int lastFrame() {
        return Math.min(frameCursor, frameWords.length);
    }

    /** Advances the cursor to the next free frame. Returns whether one exists and has no leftover flags. */
    private boolean advanceToFreeFrame() {
        int frame = frameCursor;
        while (frame < frameWords.length && !FrameWord.isFree(frameWords[frame])) {
            frame++;
        }
        frameCursor = Ids.pfn(frame);
        return frame < frameWords.length && frameWords[frame] == FrameWord.UNUSED;
    }

    /**
     * Whether the locks and the VMA's flags permit the swap-in. It is for a page fault if {@code fault}, and otherwise
     * for swapoff.
     */
    private boolean maySwapIn(int mm, byte vma, boolean fault) {
        return fault ? permitsReadFault(mm, vma) : !k.calls.writeLocked(mm);
    }

    /** Whether a read fault may start: the VMA with these flags is private and readable, and mmap_lock is free. */
    private boolean permitsReadFault(int mm, byte vma) {
        // A guard returns the reason for a rejection, or null if there is none.
        return VmaFlags.mapped(vma)
                && !VmaFlags.shared(vma)
                && VmaFlags.prot(vma).readable()
                && k.guards.canBeginCall(mm) == null;
    }

    // ---- a page at a time

    /** Whether a fault on this swap entry in a private VMA may start and read the slot. */
    boolean faultCanRead(int mm, @VpnNo int va, @SlotNo int slot) {
        // The guard returns null if the slot can be read.
        return permitsReadFault(mm, k.mms.vma(mm, va)) && k.guards.canReadSlot(slot) == null;
    }

    /**
     * Reads a slot into a free frame and maps it. The page leaves the swap cache if the swap count drops to 0.
     *
     * <p>An ordinary swap-in may have to wait until memory is reserved for the page's tags, or until another task has
     * initialised them. Neither happens here. This class is used only if every frame has memory for its tags, and no
     * other task knows the new page.
     *
     * @param fault true for a page fault, false for swapoff
     */
    void swapIn(int mm, @VpnNo int va, @SlotNo int slot, @PfnNo int pfn, boolean fault) {
        if (swap.count(slot) == 1) {
            swapInAlone(mm, va, slot, pfn, fault);
        } else {
            swapInShared(mm, va, slot, pfn, fault);
        }
    }

    /** Swap-in with swap count 1. Skips the swap cache, which the page would leave immediately. */
    private void swapInAlone(int mm, @VpnNo int va, @SlotNo int slot, @PfnNo int pfn, boolean fault) {
        frames.allocate(pfn);
        k.arch.prepNewPage(pfn, /* zero= */ false, /* zeroTags= */ false);
        k.arch.swapSlotRead(slot);
        frames.setData(pfn, swap.data(slot));
        k.arch.swapCacheRead(slot, pfn);
        long pte = k.mapping.swapInPte(mm, va, pfn);
        int at = tables.index(mm, va);
        long oldPte = ptes[at];
        frames.setAnonExclusive(pfn, PteCodec.swapExclusive(oldPte));
        k.arch.swapRestoreFolio(slot, pfn, /* pages= */ 1);
        k.arch.restoreOne(mm, va, pte, slot, pfn);
        frames.addRmap(pfn);
        if (needsSetPteHook(pte, pfn)) {
            k.arch.setPte(mm, va, pte);
        }
        ptes[at] = pte;
        tables.widenPfnBounds(mm, pfn, /* count= */ 1);
        tables.changedAll(at, oldPte, pte, /* count= */ 1);
        if (fault) {
            k.arch.doSwapPage(mm, va, pte, slot, pfn);
        }
        // The slot is about to be freed, so the page must be written again before it can be reclaimed.
        frames.setDirty(pfn, true);
        k.release.swapFree(slot);
    }

    /** Swap-in of a shared slot. The page stays in the swap cache and is not exclusive. */
    private void swapInShared(int mm, @VpnNo int va, @SlotNo int slot, @PfnNo int pfn, boolean fault) {
        Readahead.intoCache(k, slot, pfn);
        long pte = k.mapping.swapInPte(mm, va, pfn);
        // Take a reference for the new mapping.
        frames.get(pfn);
        k.mapping.swapRestore(slot, pfn);
        k.arch.restoreOne(mm, va, pte, slot, pfn);
        k.mapping.map(mm, va, pte);
        if (fault) {
            k.arch.doSwapPage(mm, va, pte, slot, pfn);
        }
        k.release.swapFree(slot);
    }
}
