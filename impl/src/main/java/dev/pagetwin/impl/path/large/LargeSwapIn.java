package dev.pagetwin.impl.path.large;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.mm.VmaFlags;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.impl.path.swap.SwapIn;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * {@code do_swap_page} for a large folio, which is read and mapped as a unit. The fault has three steps.
 * {@code SwapIn.lookup} records the fault's address and slot in {@code k.calls}. {@link #read} reads the aligned group
 * of slots around that slot into a new folio. {@link #map} maps the folio.
 *
 * <p>With swap cache bypass, the folio never enters the swap cache. The fault only claims the slots with
 * {@code SWAP_HAS_CACHE}, so that nobody else reads or frees them.
 */
public class LargeSwapIn extends KernelPath {
    private final SwapIn swapIn;

    public LargeSwapIn(Core k) {
        super(k);
        swapIn = new SwapIn(k);
    }

    // ---- read

    /**
     * {@code swap_cache_alloc_folio}, or {@code alloc_swap_folio} for a bypass: allocates a folio, and reads into it
     * the aligned group of {@code 1 << order} slots that contains the faulting slot.
     *
     * @param bypass whether to claim the slots instead of adding the folio to the swap cache
     */
    public long read(int mm, @PfnNo int pfn, int order, boolean bypass) {
        Rejection rejection = swapIn.requireFaultWithoutPage(mm);
        if (rejection == null) {
            rejection = rangeGuard(mm, order);
        }
        if (rejection == null) {
            rejection = slotsGuard(mm, order, bypass);
        }
        if (rejection == null) {
            rejection = k.guards.canAllocate(pfn, order, swapIn.isFaultInMteVma(mm));
        }
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        int pages = 1 << order;
        @SlotNo int slot = k.calls.slot(mm);
        int indexInFolio = indexInFolio(slot, order);
        @SlotNo int firstSlot = Ids.slot(slot - indexInFolio);
        k.pages.alloc(pfn, order, /* zero= */ false, swapIn.isFaultInMteVma(mm));
        if (bypass) {
            claim(firstSlot, pages);
        } else {
            k.release.addToSwapCache(pfn, firstSlot);
        }
        readSlots(firstSlot, pfn, pages, bypass);
        k.calls.recordSwapIn(mm, k.calls.va(mm), slot, Ids.pfn(pfn + indexInFolio), bypass);
        return ResultCode.OK;
    }

    private void readSlots(@SlotNo int firstSlot, @PfnNo int head, int pages, boolean bypass) {
        for (int i = 0; i < pages; i++) {
            @SlotNo int slot = Ids.slot(firstSlot + i);
            @PfnNo int page = Ids.pfn(head + i);
            k.frames.setData(page, k.swap.data(slot));
            k.arch.swapSlotRead(slot);
            if (!bypass) {
                k.arch.swapCacheRead(slot, page);
            }
        }
    }

    private static int indexInFolio(@SlotNo int slot, int order) {
        // The slots of a folio are aligned to its size, so this is the slot modulo the folio's pages.
        return slot & ((1 << order) - 1);
    }

    /**
     * {@code thp_swapin_suitable_orders}, without its PTE checks: the folio must cover an aligned range of one private
     * VMA.
     */
    private @Nullable Rejection rangeGuard(int mm, int order) {
        @VpnNo int va = k.calls.va(mm);
        byte vma = k.mms.vma(mm, va);
        if (VmaFlags.shared(vma)) {
            return Rejection.FILE_BACKED;
        }
        int firstVa = va - indexInFolio(k.calls.slot(mm), order);
        if (firstVa < 0 || !Geometry.aligned(firstVa, order, k.geometry.vas())) {
            return Rejection.NOT_ALIGNED;
        }
        int pages = 1 << order;
        for (int i = 0; i < pages; i++) {
            if (k.mms.vma(mm, Ids.vpn(firstVa + i)) != vma) {
                return Rejection.SPANS_VMAS;
            }
        }
        return null;
    }

    /** {@code __swap_cache_add_check}: every slot must have a non-zero swap count and no {@code SWAP_HAS_CACHE}. */
    private @Nullable Rejection slotsGuard(int mm, int order, boolean bypass) {
        @SlotNo int slot = k.calls.slot(mm);
        int first = slot - indexInFolio(slot, order);
        int pages = 1 << order;
        for (int i = 0; i < pages; i++) {
            if (first + i >= k.geometry.slots()) {
                return Rejection.SLOT_UNUSED;
            }
            // The model has no large shmem folios. If the slot belongs to the shmem file, the file would find this
            // large folio in the swap cache, so refuse the read. A bypass is harmless, because the file never sees the
            // folio.
            if (!bypass && k.cache.holdsSlot(Ids.slot(first + i))) {
                return Rejection.FILE_BACKED;
            }
            Rejection rejection = k.guards.canReadSlot(Ids.slot(first + i));
            if (rejection != null) {
                return rejection;
            }
        }
        // Bypass needs a synchronous swap device, and a swap count of 1.
        return bypass && !swapIn.bypassesSwapCache(slot) ? Rejection.NO_BYPASS : null;
    }

    /** {@code swapcache_prepare}: claims the slots for a read that bypasses the swap cache. */
    private void claim(@SlotNo int first, int slots) {
        for (int i = 0; i < slots; i++) {
            k.swap.setHasCache(Ids.slot(first + i));
        }
    }

    // ---- map

    /** The last step of the fault: {@link #finishFault} with read-only PTEs. */
    public long map(int mm) {
        return finishFault(mm, /* writable= */ false);
    }

    /**
     * Ends the fault. {@link #read} does not check the PTEs, and other threads may have run since:
     *
     * <ul>
     *   <li>If the folio still holds its slots, and all PTEs match those slots, maps the whole folio.
     *   <li>If the faulting PTE has changed, or the folio has left the swap cache, fails with EAGAIN.
     *   <li>If only another PTE does not match, drops the folio and fails with EAGAIN. But a folio that is in use
     *       must stay in the swap cache, so then maps just the faulting page.
     * </ul>
     *
     * @param writable whether an exclusive page gets a writable PTE
     */
    long finishFault(int mm, boolean writable) {
        Rejection rejection = mapGuard(mm);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @PfnNo int pfn = k.calls.page(mm);
        @SlotNo int slot = k.calls.slot(mm);
        @VpnNo int va = k.calls.va(mm);
        boolean bypass = k.calls.bypassedSwapCache(mm);
        @PfnNo int head = k.frames.head(pfn);
        int pages = k.frames.pages(pfn);
        int indexInFolio = pfn - head;
        int firstVa = va - indexInFolio;
        int firstSlot = slot - indexInFolio;
        // Since the read, the folio may have been removed from the swap cache. That cannot happen with bypass.
        boolean folioHoldsSlot = bypass || k.frames.slot(pfn) == slot;
        if (folioHoldsSlot && ptesStillMatchSlots(mm, firstVa, firstSlot, pages)) {
            k.calls.end(mm);
            mapFolio(mm, Ids.vpn(firstVa), Ids.slot(firstSlot), head, bypass, writable);
            return ResultCode.OK;
        }
        if (bypass) {
            // A PTE does not match, so the folio cannot be mapped whole. Mapping a part would strand the other pages,
            // because no later fault could find them in the swap cache. Free the folio, and let the fault start again.
            k.calls.end(mm);
            k.release.put(pfn);
            unclaim(Ids.slot(firstSlot), pages);
            return ResultCode.failed(Errno.EAGAIN);
        }
        boolean isFaultOutdated = !folioHoldsSlot || !swapIn.pteSame(mm, va, slot);
        if (isFaultOutdated || mustStayInSwapCache(pfn)) {
            // The path for a single page handles both: it fails an outdated fault, and otherwise maps just one page.
            return swapIn.finishFault(mm, writable);
        }
        // The folio is unused and cannot be mapped whole: drop it, and let the fault start again.
        k.calls.end(mm);
        k.release.evictCleanFolio(head);
        k.release.put(pfn);
        return ResultCode.failed(Errno.EAGAIN);
    }

    private @Nullable Rejection mapGuard(int mm) {
        Rejection rejection = swapIn.canMap(mm);
        if (rejection != null) {
            return rejection;
        }
        @PfnNo int pfn = k.calls.page(mm);
        if (k.frames.order(pfn) == 0) {
            return Rejection.NOT_LARGE;
        }
        @PfnNo int head = k.frames.head(pfn);
        for (int i = 0; i < k.frames.pages(pfn); i++) {
            // The fault must wait if the new PTE would give access to tags that another task is still initialising.
            long newPte = k.mapping.swapInPte(mm, k.calls.va(mm), Ids.pfn(head + i));
            if (k.mapping.waitsForTags(newPte)) {
                return Rejection.TAGS_LOCKED;
            }
        }
        return null;
    }

    /**
     * {@code can_swapin_thp}: whether the {@code pages} PTEs from {@code firstVa} can be replaced together. They must
     * lie in one VMA, be swap entries for consecutive slots from {@code firstSlot}, and agree in their exclusive bit.
     */
    protected boolean ptesStillMatchSlots(int mm, int firstVa, int firstSlot, int pages) {
        if (firstVa < 0 || firstVa + pages > k.geometry.vas()) {
            return false;
        }
        long firstPte = k.mms.pte(mm, Ids.vpn(firstVa));
        byte vma = k.mms.vma(mm, Ids.vpn(firstVa));
        boolean exclusive = PteCodec.isSwap(firstPte) && PteCodec.swapExclusive(firstPte);
        for (int i = 0; i < pages; i++) {
            @VpnNo int va = Ids.vpn(firstVa + i);
            boolean isExpectedEntry = k.mms.pte(mm, va) == k.swap.entry(Ids.slot(firstSlot + i), exclusive);
            if (!isExpectedEntry || k.mms.vma(mm, va) != vma) {
                return false;
            }
        }
        return true;
    }

    protected boolean mustStayInSwapCache(@PfnNo int pfn) {
        return k.frames.folioMapcount(pfn) > 0 || k.frames.dirty(pfn) || k.frames.writeback(pfn);
    }

    /**
     * Maps every page of the folio. Restores the tags before it drops the swap counts, because freeing a slot also
     * frees its saved tags.
     */
    private void mapFolio(
            int mm, @VpnNo int firstVa, @SlotNo int firstSlot, @PfnNo int head, boolean bypass, boolean writable) {
        int pages = k.frames.pages(head);
        boolean exclusive = swapIn.isExclusive(k.mms.pte(mm, firstVa), bypass);
        restoreTags(firstSlot, head);
        for (int i = 0; i < pages; i++) {
            @PfnNo int pfn = Ids.pfn(head + i);
            @VpnNo int va = Ids.vpn(firstVa + i);
            @SlotNo int slot = Ids.slot(firstSlot + i);
            // Each PTE needs a reference. The first PTE takes over the reference that the fault holds.
            if (i > 0) {
                k.frames.get(pfn);
            }
            // Some architectures restore tags for each PTE, in this hook. The others have done it before the loop.
            k.arch.restoreOne(mm, va, k.mapping.swapInPte(mm, va, pfn), slot, pfn);
            k.mapping.restoreExclusiveFlag(pfn, exclusive);
            swapIn.install(mm, va, slot, pfn, writable);
            k.release.swapFree(slot);
        }
        if (bypass) {
            unclaim(firstSlot, pages);
        }
    }

    /** {@code arch_swap_restore}: restores the tags of the whole folio, given its first slot. */
    protected void restoreTags(@SlotNo int slot, @PfnNo int head) {
        k.mapping.swapRestore(slot, head);
    }

    /** {@code swapcache_clear}: releases the slots that {@link #claim} has claimed. */
    private void unclaim(@SlotNo int first, int slots) {
        for (int i = 0; i < slots; i++) {
            k.release.clearHasCache(Ids.slot(first + i));
        }
    }
}
