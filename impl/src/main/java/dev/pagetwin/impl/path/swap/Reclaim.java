package dev.pagetwin.impl.path.swap;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.FailNth;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * {@code shrink_folio_list}: swaps out an anonymous folio. Other threads may run between the steps:
 *
 * <ol>
 *   <li>{@link #addToSwap} allocates slots, adds the folio to the swap cache and <em>isolates</em> it: the folio is
 *       then locked and has an extra reference. {@link #isolate} does that for a folio that is in the swap cache
 *       already.
 *   <li>{@link #unmap} replaces each of its PTEs with a swap entry.
 *   <li>{@link #writeback} writes the data. On an asynchronous device this unlocks the folio, which must be isolated
 *       again after {@link #endWriteback}.
 *   <li>{@link #drop} frees the folio.
 * </ol>
 *
 * <p>{@link #putback} ends the isolation early. The swap device stores no memory tags, so the architecture must save
 * them elsewhere. It does that in {@link #unmap} if {@code k.arch.savesAtUnmap()} is true, and otherwise in
 * {@link #writeback}.
 *
 * <p>For example, a page that one PTE maps is swapped out to a synchronous device:
 *
 * <pre>
 * after       the PTE        refcount  the page                        swap count of the slot
 * addToSwap   maps the page  3         locked, dirty, in swap cache    0
 * unmap       swap entry     2         locked, dirty, in swap cache    1
 * writeback   swap entry     2         locked, clean, in swap cache    1
 * drop        swap entry     0         free                            1
 * </pre>
 */
public class Reclaim extends KernelPath {
    public Reclaim(Core k) {
        super(k);
    }

    // ---- isolation

    /**
     * {@code add_to_swap}: isolates a mapped folio, allocates a slot for each of its pages, and adds it to the swap
     * cache.
     *
     * @param slot the first slot, or {@link Ids#NO_SLOT} to make the allocation fail with ENOSPC
     */
    public long addToSwap(@PfnNo int page, @SlotNo int slot) {
        @PfnNo int pfn = k.frames.head(page);
        Rejection rejection = addToSwapGuard(pfn, slot);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        if (slot == Ids.NO_SLOT) {
            return ResultCode.failed(Errno.ENOSPC);
        }
        lockAndTakeReference(pfn);
        k.release.addToSwapCache(pfn, slot);
        k.frames.setDirty(pfn, true);
        return ResultCode.OK;
    }

    private @Nullable Rejection addToSwapGuard(@PfnNo int pfn, @SlotNo int slot) {
        if (k.frames.isFree(pfn)) {
            return Rejection.PAGE_FREE;
        }
        if (k.frames.locked(pfn)) {
            return Rejection.FOLIO_LOCKED;
        }
        if (k.frames.inSwapCache(pfn)) {
            return Rejection.CACHED;
        }
        // A folio given up with MADV_FREE is discarded, not swapped out.
        if (k.frames.lazyFree(pfn)) {
            return Rejection.LAZY_FREE;
        }
        // The page is in the page cache of the shmem file, which has its own path to swap.
        if (k.cache.holds(pfn)) {
            return Rejection.FILE_BACKED;
        }
        if (k.frames.folioMapcount(pfn) == 0) {
            return Rejection.NOT_MAPPED;
        }
        if (k.frames.pincount(pfn) > 0) {
            return Rejection.PINNED;
        }
        return canAllocSlots(slot, k.frames.order(pfn));
    }

    /** Requires that {@code folio_alloc_swap} could give a folio of this order the slots from {@code slot}. */
    protected @Nullable Rejection canAllocSlots(@SlotNo int slot, int order) {
        return k.guards.canAllocSlots(slot, order);
    }

    /** {@code isolate_lru_folios}: isolates a folio that is in the swap cache already. */
    public long isolate(@PfnNo int page) {
        @PfnNo int pfn = k.frames.head(page);
        Rejection rejection = k.guards.requireCachedAndIdle(pfn);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        lockAndTakeReference(pfn);
        return ResultCode.OK;
    }

    /** {@code putback_lru_folios}: reclaim gives up on the folio. */
    public long putback(@PfnNo int page) {
        @PfnNo int pfn = k.frames.head(page);
        Rejection rejection = requireIsolated(pfn);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        k.release.unlockAndPut(pfn);
        return ResultCode.OK;
    }

    private void lockAndTakeReference(@PfnNo int pfn) {
        k.frames.get(pfn);
        k.frames.setLock(pfn, FolioLock.RECLAIM);
    }

    private @Nullable Rejection requireIsolated(@PfnNo int pfn) {
        return k.guards.requireIsolatedBy(pfn, FolioLock.RECLAIM);
    }

    // ---- unmap

    /**
     * {@code try_to_unmap_one}: replaces a PTE with a swap entry. Fails with ENOMEM if {@code swap_duplicate} or saving
     * the tags fails, and with EBUSY if the page is exclusive and pinned.
     *
     * @param dupFails whether {@code swap_duplicate} fails
     * @param failingAllocations which of the arch hook's memory allocations are made to fail. The step is rejected if a
     *     failure is requested although the step saves no tags
     */
    public long unmap(int mm, @VpnNo int va, boolean dupFails, FailNth failingAllocations) {
        Rejection rejection = unmapGuard(mm, va, dupFails, failingAllocations);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        long pte = k.mms.pte(mm, va);
        @PfnNo int pfn = PteCodec.pfn(pte);
        @SlotNo int slot = k.frames.slot(pfn);
        if (dupFails) {
            return ResultCode.failed(Errno.ENOMEM);
        }
        k.swap.duplicate(slot);
        // Read PageAnonExclusive before saveAndShare clears it, because the swap entry must record it.
        boolean exclusive = k.frames.anonExclusive(pfn);
        Errno error = saveAndShare(mm, va, pte, pfn, slot, failingAllocations);
        if (error != null) {
            return ResultCode.failed(error);
        }
        unmapPte(mm, va, pfn, k.swap.entry(slot, exclusive));
        return ResultCode.OK;
    }

    /**
     * Lets the design save the page's tags, and then clears {@code PageAnonExclusive}. Returns null on success. If
     * either fails, undoes the caller's {@code swap_duplicate} and returns the errno.
     */
    protected @Nullable Errno saveAndShare(
            int mm, @VpnNo int va, long pte, @PfnNo int pfn, @SlotNo int slot, FailNth failingAllocations) {
        if (!save(mm, va, pte, pfn, slot, failingAllocations)) {
            undoSwapDuplicate(slot);
            return Errno.ENOMEM;
        }
        if (!tryShare(pfn)) {
            // The page is pinned, so it must stay mapped. Let the architecture undo the saving of the tags.
            k.arch.remapOne(mm, va, pte, pfn);
            undoSwapDuplicateForPin(slot);
            // Linux notices the pin only after it has cleared the PTE, and then restores the PTE. Do the same here.
            k.mapping.clearAndRestore(mm, va);
            return Errno.EBUSY;
        }
        return null;
    }

    /** Calls {@code arch_unmap_one}, with the given allocation failures. Returns false if saving the tags failed. */
    protected boolean save(
            int mm, @VpnNo int va, long pte, @PfnNo int pfn, @SlotNo int slot, FailNth failingAllocations) {
        k.tagAccess.beginAllocations(failingAllocations);
        boolean saved = k.arch.unmapOne(mm, va, pte, pfn, slot);
        k.tagAccess.endAllocations();
        return saved;
    }

    /** {@code page_try_share_anon_rmap}: clears {@code PageAnonExclusive}. Returns false if a pin prevents it. */
    protected boolean tryShare(@PfnNo int pfn) {
        return k.mapping.tryShare(pfn);
    }

    private @Nullable Rejection unmapGuard(int mm, @VpnNo int va, boolean dupFails, FailNth failingAllocations) {
        Rejection rejection = k.guards.canUnmapPte(mm, va);
        if (rejection != null) {
            return rejection;
        }
        long pte = k.mms.pte(mm, va);
        @PfnNo int pfn = PteCodec.pfn(pte);
        rejection = requireIsolated(pfn);
        if (rejection == null) {
            rejection = rejectIfMlocked(mm, va);
        }
        if (rejection != null) {
            return rejection;
        }
        boolean savesTags =
                k.arch.savesAtUnmap() && k.storage.hasTags(pfn) && k.arch.savesForPte(pte, pfn) && !dupFails;
        // The step allocates memory only to save tags. If it saves none, there is no allocation that could fail.
        return failingAllocations.injects() && !savesTags ? Rejection.CANNOT_FAIL : null;
    }

    protected @Nullable Rejection rejectIfMlocked(int mm, @VpnNo int va) {
        return k.guards.requireNoMlock(mm, va, /* len= */ 1);
    }

    /** Undoes {@code swap_duplicate} after saving tags failed. */
    protected void undoSwapDuplicate(@SlotNo int slot) {
        k.release.swapFree(slot);
    }

    /** Separate from {@link #undoSwapDuplicate}, so that a seeded bug can break one of the two error paths alone. */
    protected void undoSwapDuplicateForPin(@SlotNo int slot) {
        k.release.swapFree(slot);
    }

    protected void unmapPte(int mm, @VpnNo int va, @PfnNo int pfn, long swapEntry) {
        long cleared = k.mms.clearPte(mm, va);
        keepDirty(cleared, pfn);
        k.mms.setPte(mm, va, swapEntry);
        k.frames.removeRmap(pfn);
        k.release.put(pfn);
    }

    protected void keepDirty(long pte, @PfnNo int pfn) {
        k.release.keepDirty(pte, pfn);
    }

    // ---- writeback

    /**
     * {@code swap_writepage}: saves the tags and writes the data. Fails with ENOMEM if saving the tags fails. If no
     * swap entry refers to the folio's slots, writes nothing, and takes the folio out of the swap cache instead.
     *
     * @param failingAllocations which of the arch hook's memory allocations are made to fail. The step is rejected if a
     *     failure is requested although the step saves no tags
     */
    public long writeback(@PfnNo int page, FailNth failingAllocations) {
        @PfnNo int pfn = k.frames.head(page);
        Rejection rejection = writebackGuard(pfn, failingAllocations);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        if (hasNoSwapEntries(pfn)) {
            // No swap entry needs the content. Skip the write, free the slots, and end the isolation.
            k.frames.setLock(pfn, FolioLock.NONE);
            k.release.freeSwap(pfn);
            k.release.put(pfn);
            return ResultCode.OK;
        }
        @SlotNo int slot = k.frames.slot(pfn);
        k.tagAccess.beginAllocations(failingAllocations);
        boolean saved = prepareToSwap(pfn, slot);
        k.tagAccess.endAllocations();
        if (!saved) {
            // Keep the folio dirty, since it was not written.
            k.frames.setDirty(pfn, true);
            k.release.unlockAndPut(pfn);
            return ResultCode.failed(Errno.ENOMEM);
        }
        // As in folio_clear_dirty_for_io, the folio is clean from the start of the write.
        k.frames.setDirty(pfn, false);
        for (int i = 0; i < k.frames.pages(pfn); i++) {
            store(Ids.slot(slot + i), k.frames.data(Ids.pfn(pfn + i)));
        }
        // An asynchronous write goes on after this step, with the folio unlocked.
        if (!k.tuning.syncDevice()) {
            k.frames.setWriteback(pfn, true);
            k.release.unlockAndPut(pfn);
        }
        return ResultCode.OK;
    }

    /**
     * {@code arch_prepare_to_swap}: lets the arch hooks save the tags. Returns false if that fails. A page whose data
     * is all zero may have tags too, so it is no exception.
     */
    protected boolean prepareToSwap(@PfnNo int pfn, @SlotNo int slot) {
        return k.arch.prepareToSwapFolio(pfn, slot, k.frames.pages(pfn));
    }

    /** Writes a page's data to its slot. The model does not distinguish the swap device from zswap or the zeromap. */
    protected void store(@SlotNo int slot, int data) {
        k.swap.setData(slot, data);
    }

    private @Nullable Rejection writebackGuard(@PfnNo int pfn, FailNth failingAllocations) {
        Rejection rejection = requireIsolated(pfn);
        if (rejection != null) {
            return rejection;
        }
        if (k.frames.folioMapcount(pfn) > 0) {
            return Rejection.STILL_MAPPED;
        }
        if (!k.frames.dirty(pfn)) {
            return Rejection.CLEAN;
        }
        // A folio without swap entries is not written, and so its tags are not saved either.
        boolean savesTags = !k.arch.savesAtUnmap() && anyTagged(pfn) && !hasNoSwapEntries(pfn);
        // The step allocates memory only to save tags. If it saves none, there is no allocation that could fail.
        return failingAllocations.injects() && !savesTags ? Rejection.CANNOT_FAIL : null;
    }

    private boolean anyTagged(@PfnNo int pfn) {
        for (int i = 0; i < k.frames.pages(pfn); i++) {
            if (k.storage.hasTags(Ids.pfn(pfn + i))) {
                return true;
            }
        }
        return false;
    }

    protected boolean hasNoSwapEntries(@PfnNo int pfn) {
        return k.frames.inSwapCache(pfn) && !k.release.anySlotHasUsers(pfn);
    }

    /** {@code folio_end_writeback}: an asynchronous write completes. A folio that was dirtied meanwhile stays dirty. */
    public long endWriteback(@PfnNo int page) {
        @PfnNo int pfn = k.frames.head(page);
        if (k.frames.isFree(pfn)) {
            return ResultCode.rejected(Rejection.PAGE_FREE);
        }
        if (!k.frames.writeback(pfn)) {
            return ResultCode.rejected(Rejection.NOT_UNDER_WRITEBACK);
        }
        clearWritebackFlag(pfn);
        return ResultCode.OK;
    }

    protected void clearWritebackFlag(@PfnNo int pfn) {
        k.frames.setWriteback(pfn, false);
    }

    // ---- drop

    /**
     * {@code __remove_mapping}: frees a clean, unmapped folio. Fails with EBUSY on an extra reference.
     *
     * @param busy whether to act as if another thread held a brief extra reference to the folio
     */
    public long drop(@PfnNo int page, boolean busy) {
        @PfnNo int pfn = k.frames.head(page);
        Rejection rejection = requireIsolated(pfn);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        if (k.frames.folioMapcount(pfn) > 0) {
            return ResultCode.rejected(Rejection.STILL_MAPPED);
        }
        if (needsWriteback(pfn)) {
            return ResultCode.rejected(Rejection.DIRTY);
        }
        if (hasExtraReference(pfn, busy)) {
            k.release.unlockAndPut(pfn);
            return ResultCode.failed(Errno.EBUSY);
        }
        removeMapping(pfn);
        return ResultCode.OK;
    }

    protected boolean needsWriteback(@PfnNo int pfn) {
        return k.frames.dirty(pfn);
    }

    /**
     * Whether anyone but the swap cache and reclaim holds a reference to the folio. Also true for a folio that is not
     * in the swap cache, since {@link #drop} must not free that either.
     */
    protected boolean hasExtraReference(@PfnNo int pfn, boolean busy) {
        int isolationReferences = 1;
        int swapCacheReferences = k.frames.pages(pfn);
        int expectedReferences = isolationReferences + swapCacheReferences;
        return busy || !k.frames.inSwapCache(pfn) || k.frames.refcount(pfn) != expectedReferences;
    }

    /**
     * Removes the folio from the swap cache and ends the isolation, which drops the last reference and frees the folio.
     * The slots then hold the only copy of the data.
     */
    protected void removeMapping(@PfnNo int pfn) {
        k.release.evictCleanFolio(pfn);
        k.release.unlockAndPut(pfn);
    }
}
