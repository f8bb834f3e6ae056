package dev.pagetwin.impl.bulk;

import dev.pagetwin.impl.arch.Guarantee;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.mm.VmaFlags;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.swap.Readahead;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;
import java.util.Set;

/**
 * Swaps in one page in one go. {@link SwapInRuns} is faster, but this class also accepts a slot that several PTEs
 * share, and a design that needs all its hooks called.
 */
final class SinglePageSwapIn extends PteRuns {
    SinglePageSwapIn(Core k, Set<Guarantee> guarantees) {
        super(k, guarantees);
    }

    boolean faultCanRead(int mm, @VpnNo int va, @SlotNo int slot) {
        return permitsReadFault(mm, k.mms.vma(mm, va)) && k.guards.canReadSlot(slot) == null;
    }

    boolean permitsReadFault(int mm, byte vma) {
        return VmaFlags.mapped(vma)
                && !VmaFlags.shared(vma)
                && VmaFlags.prot(vma).readable()
                && k.guards.canBeginCall(mm) == null;
    }

    /**
     * Never waits for tag storage or for another task to initialise the tags: this class is used only if every frame
     * has tag storage, and no other task knows the new page.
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

    /** Skips the swap cache, which the page would leave immediately. */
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
        tables.updatePteCounts(at, oldPte, pte, /* count= */ 1);
        if (fault) {
            k.arch.doSwapPage(mm, va, pte, slot, pfn);
        }
        // The slot is about to be freed, so the page must be written again before it can be reclaimed.
        frames.setDirty(pfn, true);
        k.release.swapFree(slot);
    }

    /** The page stays in the swap cache and is not exclusive. */
    private void swapInShared(int mm, @VpnNo int va, @SlotNo int slot, @PfnNo int pfn, boolean fault) {
        Readahead.intoCache(k, slot, pfn);
        long pte = k.mapping.swapInPte(mm, va, pfn);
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
