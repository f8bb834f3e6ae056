package dev.pagetwin.impl.path.shmem;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.CallKind;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.mm.VmaFlags;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.SwapDeviceState;
import dev.pagetwin.spec.id.VpnNo;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * {@code mm/shmem.c}: the model's one shared memory file, and the VMAs that map it. File offsets are in pages. At each
 * offset the page cache holds a hole, a page or a swap entry.
 *
 * <p>{@link #fault} maps only a page that is in the page cache. If the offset is a hole, {@link #add} must first put a
 * new page there. If the offset has a swap entry, these steps must first bring the page back:
 *
 * <ol>
 *   <li>{@link #lookup} searches the swap cache.
 *   <li>After a miss, {@code SwapIn.read} reads the slot into the swap cache. Anonymous memory uses that step too.
 *   <li>{@link #swapIn} moves the page from the swap cache to the page cache.
 * </ol>
 */
public class Shmem extends KernelPath {
    public Shmem(Core k) {
        super(k);
    }

    // ---- mmap

    /**
     * {@code mmap_region} and {@code shmem_mmap}: creates a shared VMA of {@code len} pages, which maps the file from
     * the offset {@code off}.
     */
    public long mmap(int mm, @VpnNo int va, int len, int off, Prot prot, boolean mte) {
        Rejection rejection = k.guards.canBeginMmap(mm, va, len);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        if (!k.guards.fitsInFile(off, len)) {
            return ResultCode.rejected(Rejection.OUT_OF_RANGE);
        }
        for (int i = 0; i < len; i++) {
            k.mms.setVma(mm, Ids.vpn(va + i), VmaFlags.shared(prot, mte));
            k.mms.setOffset(mm, Ids.vpn(va + i), off + i);
        }
        return ResultCode.OK;
    }

    // ---- a hole is filled

    /**
     * {@code shmem_alloc_and_add_folio}: fills the hole at the offset with a zeroed page. The page's tags are
     * initialised later, when a tagged PTE first maps it.
     *
     * @param pfn the frame to allocate, or {@link Ids#NO_PFN} to make the allocation fail with ENOMEM
     */
    public long add(int off, @PfnNo int pfn) {
        if (!k.cache.hole(off)) {
            return ResultCode.rejected(Rejection.POPULATED);
        }
        Rejection rejection = k.guards.canAllocate(pfn, /* tagged= */ false);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        if (pfn == Ids.NO_PFN) {
            return ResultCode.failed(Errno.ENOMEM);
        }
        k.pages.alloc(pfn, /* zero= */ true, /* tagged= */ false);
        k.cache.insert(off, pfn);
        return ResultCode.OK;
    }

    // ---- faults

    /** {@code shmem_fault} and {@code finish_fault}: maps a page of the page cache, with the VMA's protection. */
    public long fault(int mm, @VpnNo int va, boolean write) {
        Rejection rejection = faultGuard(mm, va, write);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @PfnNo int pfn = k.cache.page(k.mms.offset(mm, va));
        k.frames.get(pfn);
        k.mapping.map(mm, va, entry(mm, va, pfn, write));
        if (write) {
            // As fault_dirty_shared_page does, a write fault dirties the folio as well as the PTE.
            k.frames.setDirty(pfn, true);
        }
        return ResultCode.OK;
    }

    private @Nullable Rejection faultGuard(int mm, @VpnNo int va, boolean write) {
        Rejection rejection = canBeginSharedFault(mm, va);
        if (rejection != null) {
            return rejection;
        }
        if (write && !VmaFlags.prot(k.mms.vma(mm, va)).writable()) {
            return Rejection.NOT_PERMITTED;
        }
        if (k.mms.pte(mm, va) != PteCodec.NONE) {
            return Rejection.POPULATED;
        }
        @PfnNo int pfn = k.cache.page(k.mms.offset(mm, va));
        if (pfn == Ids.NO_PFN) {
            return Rejection.NOT_RESIDENT;
        }
        if (k.frames.locked(pfn)) {
            return Rejection.FOLIO_LOCKED;
        }
        // The fault must wait if the new PTE would give access to tags that another task is still initialising.
        return k.mapping.waitsForTags(entry(mm, va, pfn, write)) ? Rejection.TAGS_LOCKED : null;
    }

    private @Nullable Rejection canBeginSharedFault(int mm, @VpnNo int va) {
        Rejection rejection = k.guards.canBeginFault(mm, va);
        if (rejection != null) {
            return rejection;
        }
        byte vma = k.mms.vma(mm, va);
        if (!VmaFlags.shared(vma)) {
            return Rejection.NOT_FILE_BACKED;
        }
        return VmaFlags.prot(vma).readable() ? null : Rejection.NOT_PERMITTED;
    }

    protected long entry(int mm, @VpnNo int va, @PfnNo int pfn, boolean write) {
        byte vma = k.mms.vma(mm, va);
        return PteCodec.present(pfn, VmaFlags.prot(vma), VmaFlags.mte(vma), /* dirty= */ write);
    }

    // ---- from swap

    /**
     * The start of {@code shmem_swapin_folio}: begins a fault on a swapped-out offset. If the swap cache has the slot's
     * page, takes a reference to it.
     */
    public long lookup(int mm, @VpnNo int va) {
        Rejection rejection = canBeginSharedFault(mm, va);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @SlotNo int slot = k.cache.slot(k.mms.offset(mm, va));
        if (slot == Ids.NO_SLOT) {
            return ResultCode.rejected(Rejection.NOT_SWAPPED);
        }
        @PfnNo int found = k.swap.cachedAt(slot);
        if (found != Ids.NO_PFN) {
            k.frames.get(found);
        }
        k.calls.recordSwapIn(mm, va, slot, found, /* bypass= */ false);
        return ResultCode.OK;
    }

    /**
     * The end of {@code shmem_swapin_folio}: moves the fault's page from the swap cache to the page cache, and ends the
     * fault. Fails with EAGAIN if another thread has changed the file's entry or the swap cache meanwhile.
     */
    public long swapIn(int mm) {
        Rejection rejection = swapInGuard(mm);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @PfnNo int pfn = k.calls.page(mm);
        @SlotNo int slot = k.calls.slot(mm);
        int off = k.mms.offset(mm, k.calls.va(mm));
        k.calls.end(mm);
        boolean isStillSwapped = isStillSwapped(off, slot, pfn);
        if (isStillSwapped) {
            moveToPageCache(off, slot, pfn);
        }
        k.release.put(pfn);
        return isStillSwapped ? ResultCode.OK : ResultCode.failed(Errno.EAGAIN);
    }

    private @Nullable Rejection swapInGuard(int mm) {
        if (!k.mms.alive(mm)) {
            return Rejection.NO_SUCH_MM;
        }
        // Only a shared VMA has a file offset. A private VMA has -1, and the class SwapIn handles its faults.
        boolean isSwapFaultInSharedVma = k.calls.is(mm, CallKind.SWAPPING_IN) && k.mms.offset(mm, k.calls.va(mm)) >= 0;
        if (!isSwapFaultInSharedVma) {
            return Rejection.NO_SUCH_CALL;
        }
        return requireIdlePage(k.calls.page(mm));
    }

    /**
     * Requires a page that is neither locked nor under writeback. {@link Ids#NO_PFN} means that the slot has not been
     * read into the swap cache yet.
     */
    private @Nullable Rejection requireIdlePage(@PfnNo int pfn) {
        if (pfn == Ids.NO_PFN) {
            return Rejection.NOT_CACHED;
        }
        if (k.frames.locked(pfn)) {
            return Rejection.FOLIO_LOCKED;
        }
        return k.frames.writeback(pfn) ? Rejection.UNDER_WRITEBACK : null;
    }

    /**
     * Whether the file still has the swap entry ({@code shmem_confirm_swap}), and the page is still in the swap cache
     * for its slot.
     */
    protected boolean isStillSwapped(int off, @SlotNo int slot, @PfnNo int pfn) {
        return k.cache.slot(off) == slot && k.frames.slot(pfn) == slot;
    }

    /**
     * Moves the page from the swap cache to the page cache. The tags are restored first, because freeing the slot also
     * frees its saved tags.
     */
    protected void moveToPageCache(int off, @SlotNo int slot, @PfnNo int pfn) {
        restore(off, slot, pfn);
        addToPageCache(off, pfn);
        // swap_free: the file's swap entry is gone, so decrement the slot's swap count.
        k.release.swapFree(slot);
        // folio_free_swap: take the page out of the swap cache, which frees the slot, and mark the page dirty.
        k.release.freeSwap(pfn);
    }

    /**
     * Calls both hooks that can restore the page's tags: {@code arch_swap_restore}, which gets the slot, and a hook for
     * shmem only, which also gets the file offset.
     */
    protected void restore(int off, @SlotNo int slot, @PfnNo int pfn) {
        k.arch.swapRestore(slot, pfn);
        k.arch.shmemSwapIn(off, slot, pfn);
    }

    /** {@code shmem_add_to_page_cache}: inserts the page at the offset, with a reference for the page cache. */
    protected void addToPageCache(int off, @PfnNo int pfn) {
        k.frames.get(pfn);
        k.cache.insert(off, pfn);
    }

    // ---- swapoff

    /** {@code shmem_unuse}: swapoff moves a page from the swap cache to the page cache. */
    public long unuse(int off) {
        @SlotNo int slot = k.cache.slot(off);
        if (!k.swap.anyDeviceIs(SwapDeviceState.IN_SWAPOFF)) {
            return ResultCode.rejected(Rejection.NO_SWAPOFF_RUNNING);
        }
        if (slot == Ids.NO_SLOT) {
            return ResultCode.rejected(Rejection.NOT_SWAPPED);
        }
        if (k.swap.deviceStateOf(slot) != SwapDeviceState.IN_SWAPOFF) {
            // The swapoff is for another device.
            return ResultCode.rejected(Rejection.NO_SWAPOFF_RUNNING);
        }
        @PfnNo int pfn = k.swap.cachedAt(slot);
        Rejection rejection = requireIdlePage(pfn);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        if (!isStillSwapped(off, slot, pfn)) {
            return ResultCode.failed(Errno.EAGAIN);
        }
        unuseEntry(off, slot, pfn);
        return ResultCode.OK;
    }

    protected void unuseEntry(int off, @SlotNo int slot, @PfnNo int pfn) {
        moveToPageCache(off, slot, pfn);
    }
}
