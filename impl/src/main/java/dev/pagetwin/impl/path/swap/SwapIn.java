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
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * {@code do_swap_page}: a page fault on a swap entry. Other threads may run between the steps:
 *
 * <ol>
 *   <li>{@link #lookup} searches the swap cache.
 *   <li>On a miss, {@link #read} reads the slot into a new page, or {@link #retry} gives up because another thread was
 *       faster.
 *   <li>{@link #map} restores the tags and installs the PTE. It gives up if another thread has meanwhile changed the
 *       PTE, or taken the page out of the swap cache.
 * </ol>
 *
 * <p>For example, parent and child fault on the same slot, and both lookups miss. The parent's {@link #read} puts the
 * page in the swap cache. The child can no longer read the slot, so it runs {@link #retry} and faults again. This time
 * its lookup finds the page.
 *
 * <p>On a synchronous device, a read may bypass the swap cache. The fault then claims the slot with
 * {@code SWAP_HAS_CACHE}, so that no other thread reads or frees it.
 */
public class SwapIn extends KernelPath {
    public SwapIn(Core k) {
        super(k);
    }

    // ---- lookup

    /**
     * {@code swap_cache_get_folio}: begins the fault. If the swap cache has the slot's page, takes a reference to it.
     */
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
        k.calls.recordSwapIn(mm, va, slot, found, /* bypass= */ false);
        return ResultCode.OK;
    }

    // ---- read

    /**
     * {@code swap_read_folio}: allocates a page and reads the slot into it.
     *
     * @param pfn the frame to allocate, or {@link Ids#NO_PFN} to make the allocation fail, which ends the fault with
     *     ENOMEM
     * @param bypass whether to claim the slot instead of adding the page to the swap cache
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
        k.pages.alloc(pfn, /* zero= */ false, isFaultInMteVma(mm));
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
        k.calls.recordSwapIn(mm, k.calls.va(mm), slot, pfn, bypass);
        return ResultCode.OK;
    }

    private @Nullable Rejection readGuard(int mm, @PfnNo int pfn, boolean bypass) {
        Rejection rejection = requireFaultWithoutPage(mm);
        if (rejection != null) {
            return rejection;
        }
        @SlotNo int slot = k.calls.slot(mm);
        rejection = k.guards.canReadSlot(slot);
        if (rejection != null) {
            return rejection;
        }
        if (bypass && (!bypassesSwapCache(slot) || isFaultInSharedVma(mm))) {
            return Rejection.NO_BYPASS;
        }
        return k.guards.canAllocate(pfn, isFaultInMteVma(mm));
    }

    public @Nullable Rejection requireFaultWithoutPage(int mm) {
        Rejection rejection = k.guards.requireCall(mm, CallKind.SWAPPING_IN);
        if (rejection != null) {
            return rejection;
        }
        boolean hasPage = k.calls.page(mm) != Ids.NO_PFN;
        return hasPage ? Rejection.CACHED : null;
    }

    public boolean bypassesSwapCache(@SlotNo int slot) {
        return k.tuning.syncDevice() && k.swap.count(slot) == 1;
    }

    // ---- map

    /**
     * The rest of {@code do_swap_page}, under the folio lock and the page table lock. Fails with EAGAIN if the folio or
     * PTE changed.
     */
    public long map(int mm) {
        return finishFault(mm, /* allowWrite= */ false);
    }

    /** @param allowWrite whether an exclusive page gets a writable PTE. Otherwise the PTE is at most read-only */
    public long finishFault(int mm, boolean allowWrite) {
        Rejection rejection = canMap(mm);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @PfnNo int pfn = k.calls.page(mm);
        // A large folio that bypassed the swap cache must be mapped whole, by LargeSwapIn.
        if (k.calls.bypassedSwapCache(mm) && k.frames.order(pfn) > 0) {
            return ResultCode.rejected(Rejection.LARGE);
        }
        @VpnNo int va = k.calls.va(mm);
        long newPte = k.mapping.swapInPte(mm, va, pfn);
        // The fault must wait if its PTE would give access to tags that another task is still initialising.
        if (k.mapping.waitsForTags(newPte)) {
            return ResultCode.rejected(Rejection.TAGS_LOCKED);
        }
        @SlotNo int slot = k.calls.slot(mm);
        boolean bypass = k.calls.bypassedSwapCache(mm);
        k.calls.end(mm);
        if (!folioUnchanged(pfn, slot, bypass) || !pteSame(mm, va, slot)) {
            abandonPage(pfn, slot, bypass);
            return ResultCode.failed(Errno.EAGAIN);
        }
        boolean isExclusive = isExclusive(k.mms.pte(mm, va), bypass);
        k.mapping.restoreExclusiveFlag(pfn, isExclusive);
        mapPage(mm, va, slot, pfn, bypass, allowWrite);
        return ResultCode.OK;
    }

    private void abandonPage(@PfnNo int pfn, @SlotNo int slot, boolean bypass) {
        k.release.put(pfn);
        if (bypass) {
            clearHasCache(slot);
        }
    }

    public @Nullable Rejection canMap(int mm) {
        Rejection rejection = k.guards.requireCall(mm, CallKind.SWAPPING_IN);
        if (rejection != null) {
            return rejection;
        }
        if (isFaultInSharedVma(mm)) {
            return Rejection.NO_SUCH_CALL;
        }
        @PfnNo int pfn = k.calls.page(mm);
        if (pfn == Ids.NO_PFN) {
            return Rejection.NOT_CACHED;
        }
        return k.frames.locked(pfn) ? Rejection.FOLIO_LOCKED : null;
    }

    protected boolean folioUnchanged(@PfnNo int pfn, @SlotNo int slot, boolean bypass) {
        return bypass || k.frames.slot(pfn) == slot;
    }

    /** The entry's exclusive bit needs no check: only fork would clear it, and fork waits until the fault has ended. */
    public boolean pteSame(int mm, @VpnNo int va, @SlotNo int slot) {
        long pte = k.mms.pte(mm, va);
        return PteCodec.isSwap(pte) && k.swap.slot(pte) == slot;
    }

    /**
     * Restores the page's tags, maps the page, and only then drops the swap count, because freeing the slot also frees
     * its saved tags. The reference that the fault holds becomes the reference of the new PTE.
     */
    protected void mapPage(
            int mm, @VpnNo int va, @SlotNo int slot, @PfnNo int pfn, boolean bypass, boolean allowWrite) {
        restore(slot, pfn, bypass);
        long newPte = k.mapping.swapInPte(mm, va, pfn);
        // Some architectures restore the tags of the whole folio in restore(). Others use this hook for each PTE.
        k.arch.restoreOne(mm, va, newPte, slot, pfn);
        install(mm, va, slot, pfn, allowWrite);
        swapFree(slot);
        if (bypass) {
            clearHasCache(slot);
        }
    }

    /** Calls the hook {@code arch_swap_restore}. {@code bypass} is passed only for the use of subclasses. */
    protected void restore(@SlotNo int slot, @PfnNo int pfn, boolean bypass) {
        k.mapping.swapRestore(slot, pfn);
    }

    /**
     * Either the swap entry says so, or the read has bypassed the swap cache, so that no other process can find the
     * page.
     */
    public boolean isExclusive(long entry, boolean bypass) {
        return bypass || PteCodec.swapExclusive(entry);
    }

    /** Whether the page may be mapped writable without a copy, because no other process shares it. */
    protected boolean mayWrite(@PfnNo int pfn) {
        return k.frames.anonExclusive(pfn);
    }

    /** Replaces the swap entry with a PTE for the page, and calls {@code arch_do_swap_page}. */
    public void install(int mm, @VpnNo int va, @SlotNo int slot, @PfnNo int pfn, boolean allowWrite) {
        long pte = k.mapping.swapInPte(mm, va, pfn);
        if (allowWrite && mayWrite(pfn)) {
            Prot vmaProt = VmaFlags.prot(k.mms.vma(mm, va));
            pte = PteCodec.present(pfn, vmaProt, PteCodec.isTagged(pte), /* dirty= */ false);
        }
        k.mapping.map(mm, va, pte);
        k.arch.doSwapPage(mm, va, pte, slot, pfn);
    }

    /** {@code swap_free}: decrements the slot's swap count, and frees the slot if nothing else uses it. */
    protected void swapFree(@SlotNo int slot) {
        k.release.swapFree(slot);
    }

    /** {@code swapcache_clear}: releases the slot that a bypass has claimed. */
    protected void clearHasCache(@SlotNo int slot) {
        k.release.clearHasCache(slot);
    }

    // ---- retry

    /** Ends a fault whose slot another thread has read or freed since the lookup. The process may then fault again. */
    public long retry(int mm) {
        Rejection rejection = requireFaultWithoutPage(mm);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        boolean isReadable = k.guards.canReadSlot(k.calls.slot(mm)) == null;
        if (isReadable) {
            return ResultCode.rejected(Rejection.SLOT_READABLE);
        }
        k.calls.end(mm);
        return ResultCode.OK;
    }

    // ---- the VMA of the fault

    /**
     * Whether the fault in progress is in a shared VMA. The class {@code Shmem} begins and ends such a fault, and uses
     * only {@link #read} and {@link #retry} of this class.
     */
    private boolean isFaultInSharedVma(int mm) {
        // A private VMA has the offset -1.
        return k.mms.offset(mm, k.calls.va(mm)) >= 0;
    }

    public boolean isFaultInMteVma(int mm) {
        return VmaFlags.mte(k.mms.vma(mm, k.calls.va(mm)));
    }
}
