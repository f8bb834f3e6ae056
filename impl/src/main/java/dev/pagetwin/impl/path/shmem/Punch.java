package dev.pagetwin.impl.path.shmem;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;
import org.checkerframework.checker.nullness.qual.Nullable;

/** {@code shmem_undo_range}: punches a hole of one page in the model's one shmem file, as {@code MADV_REMOVE} does. */
public class Punch extends KernelPath {
    public Punch(Core k) {
        super(k);
    }

    /** Removes the page or the swap entry at the offset {@code off}, in pages. */
    public long punch(int off) {
        @PfnNo int pfn = k.cache.page(off);
        Rejection rejection = pfn == Ids.NO_PFN ? null : guard(pfn);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @SlotNo int slot = k.cache.slot(off);
        if (pfn != Ids.NO_PFN) {
            unmapMapping(pfn);
            k.cache.delete(off);
            k.release.put(pfn);
        } else if (slot != Ids.NO_SLOT) {
            k.cache.delete(off);
            freeSwap(off, slot);
        }
        return ResultCode.OK;
    }

    private @Nullable Rejection guard(@PfnNo int pfn) {
        if (k.frames.locked(pfn)) {
            return Rejection.FOLIO_LOCKED;
        }
        for (int mm = 0; mm < k.geometry.mms() && k.frames.mapcount(pfn) > 0; mm++) {
            for (int i = 0; i < k.geometry.vas() && k.mms.tables().mayMap(mm, pfn); i++) {
                if (maps(mm, Ids.vpn(i), pfn) && k.calls.pteLocked(mm, Ids.vpn(i))) {
                    return Rejection.PTE_LOCKED;
                }
            }
        }
        return null;
    }

    private boolean maps(int mm, @VpnNo int va, @PfnNo int pfn) {
        long pte = k.mms.pte(mm, va);
        return PteCodec.isPresent(pte) && PteCodec.pfn(pte) == pfn;
    }

    /** {@code unmap_mapping_folio}: clears every PTE that maps the page, and drops the reference of each. */
    protected void unmapMapping(@PfnNo int pfn) {
        for (int mm = 0; mm < k.geometry.mms() && k.frames.mapcount(pfn) > 0; mm++) {
            for (int i = 0; i < k.geometry.vas() && k.mms.tables().mayMap(mm, pfn); i++) {
                @VpnNo int va = Ids.vpn(i);
                if (maps(mm, va, pfn)) {
                    k.arch.zapPte(mm, va, k.mms.pte(mm, va));
                    k.mms.setPte(mm, va, PteCodec.NONE);
                    k.frames.removeRmap(pfn);
                    k.release.put(pfn);
                }
            }
        }
    }

    /**
     * {@code shmem_free_swap}: tells the architecture that the file's swap entry is gone. Then drops the slot's swap
     * count, and takes its page out of the swap cache unless that page is locked or under writeback.
     */
    protected void freeSwap(int off, @SlotNo int slot) {
        k.arch.shmemFreeSwap(off, slot);
        k.zap.freeSwapAndCache(slot);
    }
}
