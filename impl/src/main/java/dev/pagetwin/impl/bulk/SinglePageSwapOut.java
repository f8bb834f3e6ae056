package dev.pagetwin.impl.bulk;

import dev.pagetwin.impl.arch.Guarantee;
import dev.pagetwin.impl.mm.CallKind;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.mm.VmaFlags;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.FailNth;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;
import java.util.Set;

/**
 * Swaps out one page in one go: an order-0, unlocked page whose only reference is one PTE. {@link SwapOutRuns} is
 * faster, but this class also accepts a design that needs all its hooks called.
 */
final class SinglePageSwapOut extends PteRuns {
    private final ZapRuns zap;

    private final boolean unmapHooksAreNoOps;

    SinglePageSwapOut(Core k, Set<Guarantee> guarantees, ZapRuns zap) {
        super(k, guarantees);
        this.zap = zap;
        unmapHooksAreNoOps = guarantees.contains(Guarantee.UNMAP_IDLE);
    }

    /** Whether reclaim may unmap pages of the address space: no call in progress holds a page table lock. */
    boolean permitsReclaim(int mm) {
        // The lock is held by a THP collapse, and by an mprotect that has found a page untagged or is clearing its
        // tags.
        return !k.calls.is(mm, CallKind.COLLAPSING) && !k.calls.isClearingTags(mm) && !k.calls.sawUntagged(mm);
    }

    /**
     * Swaps out one page, doing all the work from {@code add_to_swap} to {@code __remove_mapping}. Returns false,
     * changing nothing, if the page or the slot is not eligible.
     */
    boolean swapOut(int mm, @VpnNo int va, @SlotNo int slot) {
        long pte = k.mms.pte(mm, va);
        @PfnNo int pfn = PteCodec.pfn(pte);
        boolean eligible = isPresentNonContpte(pte)
                && frames.isEasyToSwapOut(pfn)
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
    boolean canAllocateSlot(@SlotNo int slot) {
        return k.guards.canAllocSlots(slot, /* order= */ 0) == null;
    }

    private void replacePte(int at, long oldPte, long newPte) {
        ptes[at] = newPte;
        tables.updatePteCounts(at, oldPte, newPte, /* count= */ 1);
    }

    /** If saving the tags fails, the page is put in the swap cache instead. */
    void writeAndFree(@PfnNo int pfn, @SlotNo int slot) {
        k.tagAccess.beginAllocations(FailNth.NEVER);
        boolean saved = k.arch.prepareToSwapFolio(pfn, slot, /* pages= */ 1);
        k.tagAccess.endAllocations();
        if (saved) {
            swap.setData(slot, frames.data(pfn));
            zap.free(pfn);
        } else {
            frames.dropMappingAndReference(pfn, /* dirty= */ true);
            k.release.addToSwapCache(pfn, slot);
        }
    }

    /** The design may save the tags at unmap or at writeback. If either fails, the page stays in memory. */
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
        frames.dropMappingAndReference(pfn, /* dirty= */ false);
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
