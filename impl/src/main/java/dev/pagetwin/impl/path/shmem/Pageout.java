package dev.pagetwin.impl.path.shmem;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.FailNth;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.impl.path.swap.Reclaim;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * {@code shrink_folio_list} for shmem: reclaims a page of the shared memory file. Other threads may run between the
 * steps:
 *
 * <ol>
 *   <li>{@link #isolate} locks the page and takes a reference.
 *   <li>{@link #unmap} clears each of its PTEs.
 *   <li>If the page was never written to, {@link #drop} frees it. Otherwise {@link #writepage} moves it from the page
 *       cache to the swap cache, and {@link Reclaim} then writes it to the swap device.
 * </ol>
 *
 * <p>To give up between two steps, reclaim calls {@link #putback}, which undoes {@link #isolate}.
 */
public class Pageout extends KernelPath {
    /**
     * The reference count of a page that nobody uses: one reference of the page cache, and one from {@link #isolate}.
     */
    private static final int CACHED_AND_ISOLATED = 2;

    public Pageout(Core k) {
        super(k);
    }

    /** {@code isolate_lru_folios}: locks a page cache page and takes a reference. */
    public long isolate(@PfnNo int pfn) {
        Rejection rejection = isolateGuard(pfn);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        k.frames.get(pfn);
        k.frames.setLock(pfn, FolioLock.PAGEOUT);
        return ResultCode.OK;
    }

    private @Nullable Rejection isolateGuard(@PfnNo int pfn) {
        if (k.frames.isFree(pfn)) {
            return Rejection.PAGE_FREE;
        }
        if (k.frames.locked(pfn)) {
            return Rejection.FOLIO_LOCKED;
        }
        return k.cache.holds(pfn) ? null : Rejection.NOT_FILE_BACKED;
    }

    /** {@code try_to_unmap_one} for shmem: clears the PTE without calling an arch hook. */
    public long unmap(int mm, @VpnNo int va) {
        Rejection rejection = k.guards.canUnmapPte(mm, va);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        long pte = k.mms.pte(mm, va);
        @PfnNo int pfn = PteCodec.pfn(pte);
        rejection = requireIsolated(pfn);
        if (rejection == null) {
            rejection = k.guards.requireNoMlock(mm, va, /* len= */ 1);
        }
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        long cleared = k.mms.clearPte(mm, va);
        k.release.keepDirty(cleared, pfn);
        k.frames.removeRmap(pfn);
        k.release.put(pfn);
        return ResultCode.OK;
    }

    /**
     * {@code __remove_mapping}: frees a page that was never written to. Fails with EBUSY if the page has an extra
     * reference. Unlocks the page in both cases.
     */
    public long drop(@PfnNo int pfn) {
        Rejection rejection = requireIsolated(pfn);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        if (k.frames.mapcount(pfn) > 0) {
            return ResultCode.rejected(Rejection.STILL_MAPPED);
        }
        if (k.frames.dirty(pfn)) {
            return ResultCode.rejected(Rejection.DIRTY);
        }
        boolean isUnused = k.frames.refcount(pfn) == CACHED_AND_ISOLATED;
        if (isUnused) {
            k.cache.delete(k.cache.offset(pfn));
            k.release.put(pfn);
        }
        k.release.unlockAndPut(pfn);
        return isUnused ? ResultCode.OK : ResultCode.failed(Errno.EBUSY);
    }

    /**
     * {@code shmem_writepage}: moves the page to the swap cache, leaving a swap entry in the file. Fails with ENOSPC
     * without a slot, or ENOMEM if saving tags fails.
     *
     * @param slot the slot to allocate, or {@link Ids#NO_SLOT} to make that allocation fail
     */
    public long writepage(@PfnNo int pfn, @SlotNo int slot, FailNth failingAllocations) {
        Rejection rejection = writepageGuard(pfn, slot, failingAllocations);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        if (slot == Ids.NO_SLOT) {
            k.release.unlockAndPut(pfn);
            return ResultCode.failed(Errno.ENOSPC);
        }
        int fileOffset = k.cache.offset(pfn);
        // Some architectures save tags when a swap entry replaces a PTE. That never happens for shmem, so this hook
        // lets them save the tags instead. The calls around it permit it to allocate memory.
        k.tagAccess.beginAllocations(failingAllocations);
        boolean saved = k.arch.shmemWritepage(fileOffset, slot, pfn);
        k.tagAccess.endAllocations();
        if (!saved) {
            k.release.unlockAndPut(pfn);
            return ResultCode.failed(Errno.ENOMEM);
        }
        addToSwapCache(pfn, slot);
        deleteFromPageCache(pfn, slot);
        // Hand the lock over to the steps of Reclaim.
        k.frames.setLock(pfn, FolioLock.RECLAIM);
        return ResultCode.OK;
    }

    private @Nullable Rejection writepageGuard(@PfnNo int pfn, @SlotNo int slot, FailNth failingAllocations) {
        Rejection rejection = requireIsolated(pfn);
        if (rejection != null) {
            return rejection;
        }
        if (k.frames.mapcount(pfn) > 0) {
            return Rejection.STILL_MAPPED;
        }
        if (k.frames.pincount(pfn) > 0) {
            return Rejection.PINNED;
        }
        rejection = canAllocSlot(slot);
        if (rejection != null) {
            return rejection;
        }
        boolean savesTags = slot != Ids.NO_SLOT && k.arch.savesAtUnmap() && k.storage.hasTags(pfn);
        // The step allocates memory only to save tags. If it saves none, there is no allocation that could fail.
        return failingAllocations.injects() && !savesTags ? Rejection.CANNOT_FAIL : null;
    }

    protected @Nullable Rejection canAllocSlot(@SlotNo int slot) {
        return k.guards.canAllocSlots(slot, /* order= */ 0);
    }

    /**
     * {@code add_to_swap_cache} and {@code swap_shmem_alloc}: adds the page to the swap cache, dirty, and raises the
     * slot's swap count to 1 for the swap entry in the shmem file.
     */
    protected void addToSwapCache(@PfnNo int pfn, @SlotNo int slot) {
        k.release.addToSwapCache(pfn, slot);
        k.swap.duplicate(slot);
        k.frames.setDirty(pfn, true);
    }

    /** {@code shmem_delete_from_page_cache}: replaces the page with a swap entry and drops the page cache reference. */
    protected void deleteFromPageCache(@PfnNo int pfn, @SlotNo int slot) {
        k.cache.replaceBySlot(pfn, slot);
        putPageCache(pfn);
    }

    protected void putPageCache(@PfnNo int pfn) {
        k.release.put(pfn);
    }

    /** {@code putback_lru_folios}: reclaim gives up on the page. */
    public long putback(@PfnNo int pfn) {
        Rejection rejection = requireIsolated(pfn);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        k.release.unlockAndPut(pfn);
        return ResultCode.OK;
    }

    private @Nullable Rejection requireIsolated(@PfnNo int pfn) {
        return k.guards.requireIsolatedBy(pfn, FolioLock.PAGEOUT);
    }
}
