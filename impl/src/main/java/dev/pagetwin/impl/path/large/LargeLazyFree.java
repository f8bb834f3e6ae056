package dev.pagetwin.impl.path.large;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.PageTables;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.impl.path.swap.LazyFree;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.VpnNo;

/**
 * {@code MADV_FREE} of a whole large folio, in two atomic steps. {@link #free} makes the folio clean and lazyfree. If
 * nobody writes to it afterwards, reclaim may {@link #discard} it instead of swapping it out.
 */
final class LargeLazyFree extends KernelPath {
    private final PteBatches batches;

    private final LazyFree lazyFree;

    LargeLazyFree(Core k) {
        super(k);
        batches = new PteBatches(k);
        lazyFree = new LazyFree(k);
    }

    /**
     * {@code madvise_free_pte_range} and {@code madvise_free_huge_pmd}. Succeeds without any effect in three cases:
     * another process needs the content, the folio cannot leave the swap cache, or the step needs the folio lock and
     * another thread holds it.
     */
    long free(int mm, @VpnNo int va) {
        Rejection rejection = k.guards.canBeginPrivateFault(mm, va);
        if (rejection == null) {
            rejection = k.guards.requireNoMlock(mm, va, /* len= */ 1);
        }
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        int length = batches.wholeFolioPages(mm, va, /* compareWriteBit= */ false);
        if (length == 0) {
            return ResultCode.rejected(Rejection.NOT_LARGE);
        }
        @PfnNo int pfn = PteCodec.pfn(k.mms.pte(mm, va));
        boolean cached = k.frames.inSwapCache(pfn);
        // The step needs the folio lock only to remove the folio from the swap cache or to clear its dirty flag.
        boolean needsLock = cached || k.frames.dirty(pfn);
        boolean staysInSwapCache = cached && !k.release.canFreeSwap(pfn);
        // The content may be discarded if no other process maps the folio, or if the others would lose nothing.
        boolean isSoleMapper = k.frames.folioMapcount(pfn) == length;
        boolean mayDiscard = isSoleMapper || lazyFree.sparesOtherProcesses(mm, pfn);
        boolean trylockFails = needsLock && k.frames.locked(pfn);
        if (mayDiscard && !staysInSwapCache && !trylockFails) {
            if (cached) {
                k.release.deleteFromSwapCache(pfn);
            }
            k.frames.setDirty(pfn, false);
            k.frames.setLazyFree(pfn, true);
            if (k.mms.isPmdMapped(mm, va)) {
                k.pmd.clearYoungDirty(mm, va);
            } else {
                k.mms.tables().clearYoungDirtyAll(mm, va, length, PageTables.YOUNG | PageTables.DIRTY);
            }
        }
        return ResultCode.OK;
    }

    /**
     * {@code folio_unmap_pte_batch} and {@code unmap_huge_pmd_locked}: reclaim unmaps a whole lazyfree folio without
     * writing it to swap. Fails with EBUSY if the folio is dirty again or has an extra reference.
     *
     * @param busy whether to act as if another thread held a brief extra reference to the folio
     */
    long discard(int mm, @VpnNo int va, boolean busy) {
        Rejection rejection = lazyFree.canDiscard(mm, va);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        int length = batches.wholeFolioPages(mm, va, /* compareWriteBit= */ true);
        if (length == 0) {
            return ResultCode.rejected(Rejection.NOT_LARGE);
        }
        @PfnNo int pfn = PteCodec.pfn(k.mms.pte(mm, va));
        int dirtyPtes = transferDirtyBits(mm, va, length, pfn);
        boolean hasExtraReference = busy || k.frames.refcount(pfn) != k.pmd.mappingReferences(pfn);
        if (hasExtraReference || k.frames.dirty(pfn)) {
            boolean isPartlyDirty = dirtyPtes > 0 && dirtyPtes < length;
            if (!k.mms.isPmdMapped(mm, va) && isPartlyDirty) {
                dirtyAllPtes(mm, va, length);
            }
            k.frames.setLazyFree(pfn, false);
            return ResultCode.failed(Errno.EBUSY);
        }
        return unmapUnlessRedirtied(mm, va, length, pfn);
    }

    /** Makes the folio dirty if any of its PTEs is dirty. Returns the number of dirty PTEs. */
    private int transferDirtyBits(int mm, @VpnNo int va, int length, @PfnNo int pfn) {
        int dirtyPtes = 0;
        for (int i = 0; i < length; i++) {
            // Read each PTE only once, since another CPU may dirty it between two reads.
            long pte = k.mms.rawPte(mm, Ids.vpn(va + i));
            k.release.keepDirty(pte, pfn);
            dirtyPtes += PteCodec.isDirty(pte) ? 1 : 0;
        }
        return dirtyPtes;
    }

    /**
     * Linux clears all PTEs of the folio before it tests the folio, which merges their dirty bits into one. When it
     * puts the PTEs back, they are therefore all dirty. This method has the same effect.
     */
    private void dirtyAllPtes(int mm, @VpnNo int va, int length) {
        long dirtyFirstPte = k.mms.tables().getAndClearAll(mm, va, length);
        k.mms.tables().setAll(mm, va, dirtyFirstPte, length);
    }

    private long unmapUnlessRedirtied(int mm, @VpnNo int va, int length, @PfnNo int pfn) {
        if (k.mms.isPmdMapped(mm, va)) {
            k.pmd.splitPmd(mm, va);
        }
        long cleared = k.mms.tables().getAndClearAll(mm, va, length);
        if (PteCodec.isDirty(cleared)) {
            k.mms.tables().setAll(mm, va, cleared, length);
            return lazyFree.keepRedirtied(pfn);
        }
        for (int i = 0; i < length; i++) {
            k.frames.removeRmap(Ids.pfn(pfn + i));
            k.release.put(pfn);
        }
        return ResultCode.OK;
    }
}
