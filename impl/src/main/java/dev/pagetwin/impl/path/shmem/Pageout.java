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
 * {@code shrink_folio_list} for shmem. {@link #isolate} locks a page of the page cache, and {@link #unmap} clears each
 * of its PTEs. A page that was never written is freed by {@link #drop}. Any other moves to the swap cache in
 * {@link #writepage}, where {@link Reclaim} takes over the locked page. {@link #putback} gives up at any point.
 *
 * <p>{@code k} is the kernel's state ({@link Core}). {@code k.cache} is the page cache of the shmem file. A method that
 * returns a {@code Rejection} returns null if its preconditions hold. Small protected methods exist so that a seeded
 * bug can override them.
 */
public class Pageout extends KernelPath {
    /** The references of an unmapped page that only the page cache and reclaim hold. */
    private static final int CACHED_AND_ISOLATED = 2;

    public Pageout(Core k) {
        super(k);
    }

    private @Nullable Rejection requireIsolated(@PfnNo int pfn) {
        return k.guards.isolated(pfn, FolioLock.PAGEOUT);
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
            rejection = k.guards.notMlocked(mm, va, /* len= */ 1);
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

    /** {@code __remove_mapping} of a page that was never written. Fails with EBUSY if it has an extra reference. */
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
        k.release.unlock(pfn);
        return isUnused ? ResultCode.OK : ResultCode.failed(Errno.EBUSY);
    }

    /**
     * {@code shmem_writepage}: moves the page to the swap cache, leaving a swap entry in the file. Fails with ENOSPC
     * without a slot, or ENOMEM if saving tags fails.
     *
     * @param tagalloc which allocations for saved tags are made to fail. This step allocates only if the arch hooks
     *     save tags at unmap
     */
    public long writepage(@PfnNo int pfn, @SlotNo int slot, FailNth tagalloc) {
        Rejection rejection = writepageGuard(pfn, slot, tagalloc);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        if (slot == Ids.NO_SLOT) {
            k.release.unlock(pfn);
            return ResultCode.failed(Errno.ENOSPC);
        }
        int off = k.cache.offset(pfn);
        k.tagAccess.beginAllocations(tagalloc);
        boolean saved = k.arch.shmemWritepage(off, slot, pfn);
        k.tagAccess.endAllocations();
        if (!saved) {
            k.release.unlock(pfn);
            return ResultCode.failed(Errno.ENOMEM);
        }
        addToSwapCache(pfn, slot);
        deleteFromPageCache(pfn, slot);
        k.frames.setLock(pfn, FolioLock.RECLAIM);
        return ResultCode.OK;
    }

    private @Nullable Rejection writepageGuard(@PfnNo int pfn, @SlotNo int slot, FailNth tagalloc) {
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
        boolean savesTags = slot != Ids.NO_SLOT && k.arch.savesAtUnmap() && k.storage.tagged(pfn);
        // An allocation failure can be injected only into a step that allocates.
        return tagalloc.injects() && !savesTags ? Rejection.CANNOT_FAIL : null;
    }

    protected @Nullable Rejection canAllocSlot(@SlotNo int slot) {
        return k.guards.canAllocSlots(slot, /* order= */ 0);
    }

    /** {@code add_to_swap_cache} and {@code swap_shmem_alloc}: the slot's one user is the shmem file. */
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
        k.release.unlock(pfn);
        return ResultCode.OK;
    }
}
