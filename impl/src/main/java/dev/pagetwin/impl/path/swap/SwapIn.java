package dev.pagetwin.impl.path.swap;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.CallKind;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.mm.VmaFlags;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * {@code do_swap_page}: a page fault on a swap entry. Other threads may run between the steps, and {@code k.calls}
 * holds the fault's address, slot and page meanwhile:
 *
 * <ol>
 *   <li>{@link #lookup} searches the swap cache.
 *   <li>On a miss, {@link #read} reads the slot into a new page, or {@link #retry} gives up because another thread was
 *       faster.
 *   <li>{@link #map} restores the tags and installs the PTE, unless the PTE or the page has changed.
 * </ol>
 *
 * <p>With <em>swap cache bypass</em> the page never enters the swap cache. The fault only <em>claims</em> the slot, by
 * setting {@code SWAP_HAS_CACHE}.
 *
 * <p>{@code k} is the kernel's state ({@link Core}). A method that returns a {@code Rejection} returns null if its
 * preconditions hold. Small protected methods exist so that a seeded bug can override them.
 */
public class SwapIn extends KernelPath {
    public SwapIn(Core k) {
        super(k);
    }

    /** Whether the fault is in a shared VMA, which {@code shmem.Shmem} handles. */
    private boolean shared(int mm) {
        // Only a shared VMA has a file offset. A private VMA has -1.
        return k.mms.offset(mm, k.calls.va(mm)) >= 0;
    }

    /** Whether the fault is on a tagged VMA. */
    public boolean tagged(int mm) {
        return VmaFlags.mte(k.mms.vma(mm, k.calls.va(mm)));
    }

    // ---- lookup

    /** {@code swap_cache_get_folio}: takes a reference on a hit. */
    public long lookup(int mm, @VpnNo int va) {
        Rejection rejection = k.guards.canBeginFault(mm, va);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        if (!VmaFlags.prot(k.mms.vma(mm, va)).readable()) {
            return ResultCode.rejected(Rejection.NOT_PERMITTED);
        }
        long pte = k.mms.pte(mm, va);
        if (!PteCodec.isSwap(pte)) {
            return ResultCode.rejected(Rejection.NOT_SWAPPED);
        }
        @SlotNo int slot = k.swap.slot(pte);
        @PfnNo int found = k.swap.cachedAt(slot);
        if (found != Ids.NO_PFN) {
            k.frames.get(found);
        }
        // Record the fault in progress. found is NO_PFN after a miss.
        k.calls.swapIn(mm, va, slot, found, /* bypass= */ false);
        return ResultCode.OK;
    }

    // ---- read

    /**
     * {@code swap_read_folio} into the swap cache. With {@code bypass}, skips the cache and only sets
     * {@code SWAP_HAS_CACHE}. Can fail with ENOMEM.
     */
    public long read(int mm, @PfnNo int pfn, boolean bypass) {
        Rejection rejection = readGuard(mm, pfn, bypass);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        if (pfn == Ids.NO_PFN) {
            k.calls.end(mm);
            return ResultCode.failed(Errno.ENOMEM);
        }
        @SlotNo int slot = k.calls.slot(mm);
        k.pages.alloc(pfn, /* zero= */ false, tagged(mm));
        if (bypass) {
            // swapcache_prepare: prevents concurrent reading and freeing of the slot.
            k.swap.setHasCache(slot);
        } else {
            k.release.addToSwapCache(pfn, slot);
        }
        k.frames.setData(pfn, k.swap.data(slot));
        k.arch.swapSlotRead(slot);
        if (!bypass) {
            k.arch.swapCacheRead(slot, pfn);
        }
        k.calls.swapIn(mm, k.calls.va(mm), slot, pfn, bypass);
        return ResultCode.OK;
    }

    /** Requires a swap-in fault in progress that has no page yet. */
    public @Nullable Rejection needsPage(int mm) {
        Rejection rejection = k.guards.inCall(mm, CallKind.SWAPPING_IN);
        return rejection == null && k.calls.page(mm) != Ids.NO_PFN ? Rejection.CACHED : rejection;
    }

    private @Nullable Rejection readGuard(int mm, @PfnNo int pfn, boolean bypass) {
        Rejection rejection = needsPage(mm);
        if (rejection != null) {
            return rejection;
        }
        @SlotNo int slot = k.calls.slot(mm);
        rejection = k.guards.canReadSlot(slot);
        if (rejection != null) {
            return rejection;
        }
        if (bypass && (!bypassesSwapCache(slot) || shared(mm))) {
            return Rejection.NO_BYPASS;
        }
        return k.guards.canAllocate(pfn, tagged(mm));
    }

    /** Whether a read may bypass the swap cache: the device is synchronous, and the swap count is 1. */
    public boolean bypassesSwapCache(@SlotNo int slot) {
        return k.tuning.syncDevice() && k.swap.count(slot) == 1;
    }

    // ---- map

    /** Requires a swap-in fault in a private VMA that holds an unlocked page. */
    public @Nullable Rejection canMap(int mm) {
        Rejection rejection = k.guards.inCall(mm, CallKind.SWAPPING_IN);
        if (rejection != null) {
            return rejection;
        }
        if (shared(mm)) {
            return Rejection.NO_SUCH_CALL;
        }
        @PfnNo int pfn = k.calls.page(mm);
        if (pfn == Ids.NO_PFN) {
            return Rejection.NOT_CACHED;
        }
        return k.frames.locked(pfn) ? Rejection.FOLIO_LOCKED : null;
    }

    /**
     * The rest of {@code do_swap_page}, under the folio lock and the page table lock. Fails with EAGAIN if the folio or
     * PTE changed.
     */
    public long map(int mm) {
        return finishFault(mm, /* writable= */ false);
    }

    /**
     * Does the work of {@link #map}.
     *
     * @param writable whether an exclusive page gets a writable PTE
     */
    public long finishFault(int mm, boolean writable) {
        Rejection rejection = canMap(mm);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @PfnNo int pfn = k.calls.page(mm);
        // A large folio that bypassed the swap cache must be mapped whole, by LargeSwapIn.
        if (k.calls.bypass(mm) && k.frames.order(pfn) > 0) {
            return ResultCode.rejected(Rejection.LARGE);
        }
        @VpnNo int va = k.calls.va(mm);
        // swappedIn is the PTE to install. The fault must wait if another task is initialising the tags.
        if (k.mapping.waitsForTags(k.mapping.swappedIn(mm, va, pfn))) {
            return ResultCode.rejected(Rejection.TAGS_LOCKED);
        }
        @SlotNo int slot = k.calls.slot(mm);
        boolean bypass = k.calls.bypass(mm);
        k.calls.end(mm);
        if (folioUnchanged(pfn, slot, bypass) && pteSame(mm, va, slot)) {
            k.mapping.prepareRemap(pfn, exclusive(k.mms.pte(mm, va), bypass));
            mapPage(mm, va, slot, pfn, bypass, writable);
            return ResultCode.OK;
        }
        k.release.put(pfn);
        if (bypass) {
            unclaim(slot);
        }
        return ResultCode.failed(Errno.EAGAIN);
    }

    /** Whether the page is still in the swap cache for the slot, or bypassed the swap cache. */
    protected boolean folioUnchanged(@PfnNo int pfn, @SlotNo int slot, boolean bypass) {
        return bypass || k.frames.slot(pfn) == slot;
    }

    /**
     * Whether the PTE is still a swap entry for the slot. Its exclusive bit cannot change, since fork waits for the
     * fault.
     */
    public boolean pteSame(int mm, @VpnNo int va, @SlotNo int slot) {
        long pte = k.mms.pte(mm, va);
        return PteCodec.isSwap(pte) && k.swap.slot(pte) == slot;
    }

    /**
     * Maps the page, restoring tags before {@code swap_free} can drop them. The mapping inherits the fault's reference.
     */
    protected void mapPage(int mm, @VpnNo int va, @SlotNo int slot, @PfnNo int pfn, boolean bypass, boolean writable) {
        restore(slot, pfn, bypass);
        k.arch.restoreOne(mm, va, k.mapping.swappedIn(mm, va, pfn), slot, pfn);
        install(mm, va, slot, pfn, writable);
        swapFree(slot);
        if (bypass) {
            unclaim(slot);
        }
    }

    protected void restore(@SlotNo int slot, @PfnNo int pfn, boolean bypass) {
        k.mapping.swapRestore(slot, pfn);
    }

    /** Whether the page is exclusive: the swap entry says so, or the read bypassed the swap cache. */
    public boolean exclusive(long entry, boolean bypass) {
        return bypass || PteCodec.swapExclusive(entry);
    }

    /** Whether a store needs no COW. */
    protected boolean mayWrite(@PfnNo int pfn) {
        return k.frames.anonExclusive(pfn);
    }

    /** Replaces the swap entry with a PTE for the page, and calls {@code arch_do_swap_page}. */
    public void install(int mm, @VpnNo int va, @SlotNo int slot, @PfnNo int pfn, boolean writable) {
        long pte = k.mapping.swappedIn(mm, va, pfn);
        if (writable && mayWrite(pfn)) {
            pte = PteCodec.present(pfn, VmaFlags.prot(k.mms.vma(mm, va)), PteCodec.isTagged(pte), /* dirty= */ false);
        }
        k.mapping.map(mm, va, pte);
        k.arch.doSwapPage(mm, va, pte, slot, pfn);
    }

    protected void swapFree(@SlotNo int slot) {
        k.release.swapFree(slot);
    }

    /** {@code swapcache_clear}: releases the slot that a bypass has claimed. */
    protected void unclaim(@SlotNo int slot) {
        k.release.swapcacheClear(slot);
    }

    // ---- retry

    /** Ends the fault for a retry, after another thread read or freed the slot. */
    public long retry(int mm) {
        Rejection rejection = needsPage(mm);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        // A retry is allowed only if the slot cannot be read.
        boolean isReadable = k.guards.canReadSlot(k.calls.slot(mm)) == null;
        if (isReadable) {
            return ResultCode.rejected(Rejection.SLOT_READABLE);
        }
        k.calls.end(mm);
        return ResultCode.OK;
    }
}
