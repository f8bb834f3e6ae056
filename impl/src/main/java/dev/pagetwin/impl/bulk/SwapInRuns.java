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
 * Batched and single-page fast paths for swap-in; see {@link PteRuns}.
 *
 * <p>The preconditions of the fault or swapoff, the VMA flags and the swapoff state cannot change during a batch, so
 * they are read once. {@code untaggedSlots} stays valid too, since a batch only frees saved tags.
 */
final class SwapInRuns extends PteRuns {
    /** The allocation cursor of {@link #swapInRun}: no frame between its first frame and this one is free. */
    private @PfnNo int frame = Ids.pfn(0);

    private final @Nullable UntaggedSlots untagged;
    private final boolean onlyRestores;

    SwapInRuns(Core k, Set<Guarantee> design) {
        super(k, design);
        untagged =
                design.contains(Guarantee.KNOWS_UNTAGGED_SLOTS) && k.arch instanceof UntaggedSlots store ? store : null;
        onlyRestores = design.contains(Guarantee.READ_ONLY_RESTORES);
    }

    // ---- many

    /**
     * Swaps in uncached slots of one swap device with swap count 1, into free frames from {@code firstFrame}. Returns
     * the number of pages.
     *
     * @param fault true for a page fault, false for swapoff
     */
    int swapInRun(int mm, @VpnNo int va, int max, @PfnNo int firstFrame, boolean fault) {
        byte vma = k.mms.vma(mm, va);
        boolean may = onlyRestores
                && hookAffectsTaggedOnly()
                && (fault ? permitsReadFault(mm, vma) : !k.calls.writeLocked(mm));
        frame = firstFrame;
        if (!may) {
            return 0;
        }
        int at = tables.index(mm, va);
        int n = k.mms.vmaRunLength(mm, va, room(at, max));
        long first = words[at];
        long entry = k.mapping.swappedIn(mm, va, Ids.pfn(0));
        boolean exposes = setPteInitsTags && PteCodec.exposesTags(entry);
        boolean cache = k.tuning.slotCache() && !swap.anyDeviceIs(SwapDeviceState.IN_SWAPOFF);
        int i = 0;
        while (i < n && PteCodec.isSwapLike(words[at + i], first) && nextFrame()) {
            int taken = exposes ? 0 : swapInUntagged(at + i, n - i, first, entry, cache);
            if (taken > 0) {
                frame = Ids.pfn(frame + taken - 1);
                i += countBatched(FastLoop.SWAP_IN, taken);
            } else if (inOne(mm, Ids.vpn(va + i), at + i, PteCodec.withPfn(entry, frame), exposes, cache)) {
                i++;
            } else {
                break;
            }
        }
        swap.countFreed(PteCodec.swapType(first), i, cache);
        tables.widenPfnBounds(mm, firstFrame, Math.min(frame + 1, pages.length) - firstFrame);
        tables.changedAll(at, first, entry, i);
        return i;
    }

    private int swapInUntagged(int at, int n, long first, long entry, boolean cache) {
        int max = Math.min(n, pages.length - frame);
        return untagged == null ? 0 : swapInUntagged(words, at, max, first, entry, pages, frame, swap, untagged, cache);
    }

    /** The fast loop for slots without saved tags and consecutive frames. Skips restore and invalidate. */
    private static int swapInUntagged(
            long[] words,
            int at,
            int n,
            long first,
            long entry,
            long[] pages,
            int frame,
            SwapMap swap,
            UntaggedSlots design,
            boolean cache) {
        int from = 0;
        int until = 0;
        for (int i = 0; i < n; i++) {
            long pte = words[at + i];
            if (!PteCodec.isSwapLike(pte, first) || pages[frame + i] != FrameWord.UNUSED) {
                return i;
            }
            @SlotNo int slot = swap.slot(pte);
            if (!swap.isSole(slot)) {
                return i;
            }
            if (slot < from || slot >= until) {
                from = slot;
                until = slot + design.untaggedSlots(slot);
            }
            if (until == slot) {
                return i;
            }
            pages[frame + i] = FrameWord.mapped(PteCodec.swapExclusive(pte), /* dirty= */ true, swap.data(slot));
            words[at + i] = PteCodec.advance(entry, frame + i);
            swap.freeUncounted(slot, cache);
        }
        return n;
    }

    private boolean inOne(int mm, @VpnNo int va, int at, long pte, boolean exposes, boolean cache) {
        @SlotNo int slot = swap.slot(words[at]);
        if (!swap.isSole(slot)) {
            return false;
        }
        pages[frame] = FrameWord.mapped(PteCodec.swapExclusive(words[at]), /* dirty= */ true, swap.data(slot));
        k.arch.swapRestore(slot, frame);
        if (exposes && !FrameWord.isTagged(pages[frame])) {
            k.arch.setPte(mm, va, pte);
        }
        words[at] = pte;
        if (!cache) {
            k.arch.swapInvalidatePage(slot);
        }
        swap.freeUncounted(slot, cache);
        return true;
    }

    /** The last frame that {@link #swapInRun} examined. No frame between its first frame and this one is free. */
    int lastFrame() {
        return Math.min(frame, pages.length);
    }

    /** Advances to the next free frame. Returns whether one exists and has no stale flags. */
    private boolean nextFrame() {
        int at = frame;
        while (at < pages.length && !FrameWord.isFree(pages[at])) {
            at++;
        }
        frame = Ids.pfn(at);
        return at < pages.length && pages[at] == FrameWord.UNUSED;
    }

    /** Whether a private read fault may start in a VMA with these flags. */
    private boolean permitsReadFault(int mm, byte vma) {
        return VmaFlags.mapped(vma)
                && !VmaFlags.shared(vma)
                && VmaFlags.prot(vma).readable()
                && k.guards.canBeginCall(mm) == null;
    }

    // ---- a page at a time

    /** Whether a fault on this swap entry in a private VMA may start and read the slot. */
    boolean faultCanRead(int mm, @VpnNo int va, @SlotNo int slot) {
        return permitsReadFault(mm, k.mms.vma(mm, va)) && k.guards.canReadSlot(slot) == null;
    }

    /**
     * Reads a slot into a free frame and maps it. The page leaves the swap cache if the swap count drops to 0. Never
     * waits for tags: the new page has tag storage and no {@code PG_mte_lock} holder.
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
        long pte = k.mapping.swappedIn(mm, va, pfn);
        int at = tables.index(mm, va);
        long was = words[at];
        frames.setAnonExclusive(pfn, PteCodec.swapExclusive(was));
        k.arch.swapRestoreFolio(slot, pfn, 1);
        k.arch.restoreOne(mm, va, pte, slot, pfn);
        frames.addRmap(pfn);
        if (hookApplies(pte, pfn)) {
            k.arch.setPte(mm, va, pte);
        }
        words[at] = pte;
        tables.widenPfnBounds(mm, pfn, 1);
        tables.changedAll(at, was, pte, 1);
        if (fault) {
            k.arch.doSwapPage(mm, va, pte, slot, pfn);
        }
        frames.setDirty(pfn, true);
        k.release.swapFree(slot);
    }

    /** Swap-in of a shared slot. The page stays in the swap cache and is not exclusive. */
    private void swapInShared(int mm, @VpnNo int va, @SlotNo int slot, @PfnNo int pfn, boolean fault) {
        Readahead.intoCache(k, slot, pfn);
        long pte = k.mapping.swappedIn(mm, va, pfn);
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
