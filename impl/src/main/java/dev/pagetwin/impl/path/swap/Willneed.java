package dev.pagetwin.impl.path.swap;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.mm.VmaFlags;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;

/** {@code MADV_WILLNEED}: swap readahead for an anonymous or shmem page. */
public class Willneed extends KernelPath {
    public Willneed(Core k) {
        super(k);
    }

    /** {@code swapin_walk_pmd_entry} or {@code shmem_swapin_range}, for one page. */
    public long willneed(int mm, @VpnNo int va, @PfnNo int pfn) {
        Rejection rejection = k.guards.canBeginFault(mm, va);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @SlotNo int slot = slot(mm, va);
        if (slot == Ids.NO_SLOT) {
            return ResultCode.rejected(Rejection.NOT_SWAPPED);
        }
        rejection = k.guards.canReadSlot(slot);
        if (rejection == null) {
            rejection = k.guards.canAllocate(pfn, /* tagged= */ false);
        }
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        read(slot, pfn);
        return ResultCode.OK;
    }

    private @SlotNo int slot(int mm, @VpnNo int va) {
        if (VmaFlags.shared(k.mms.vma(mm, va))) {
            return k.cache.slot(k.mms.offset(mm, va));
        }
        long pte = k.mms.pte(mm, va);
        return PteCodec.isSwap(pte) ? k.swap.slot(pte) : Ids.NO_SLOT;
    }

    /** {@code read_swap_cache_async}. */
    protected void read(@SlotNo int slot, @PfnNo int pfn) {
        Readahead.intoCache(k, slot, pfn);
    }
}
