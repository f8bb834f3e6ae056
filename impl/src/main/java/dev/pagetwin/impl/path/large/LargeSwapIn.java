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
 * {@code do_swap_page} for a large folio, which is read and mapped as a unit. The fault begins with
 * {@code SwapIn.lookup}, which records its address and slot in {@code k.calls}. {@link #read} then reads the aligned
 * group of slots around that slot into a new folio, and {@link #map} maps the folio.
 *
 * <p>With <em>swap cache bypass</em> the folio never enters the swap cache. The fault only sets {@code SWAP_HAS_CACHE}
 * on the slots, which <em>claims</em> them, so that nobody else reads or frees them.
 *
 * <p>{@code k} is the kernel's state ({@link Core}). A method that returns a {@code Rejection} returns null if its
 * preconditions hold. Small protected methods exist so that a seeded bug can override them.
 */
public class LargeSwapIn extends KernelPath {
    /** The ordinary swap-in path, for one page. */
    private final SwapIn swapIn;

    public LargeSwapIn(Core k) {
        super(k);
        swapIn = new SwapIn(k);
    }

    // ---- read

    /**
     * {@code swap_cache_alloc_folio}, or {@code alloc_swap_folio}: reads the aligned range around the faulting slot.
     */
    public long read(int mm, @PfnNo int pfn, int order, boolean bypass) {
        Rejection rejection = swapIn.needsPage(mm);
        if (rejection == null) {
            rejection = rangeGuard(mm, order);
        }
        if (rejection == null) {
            rejection = slotsGuard(mm, order, bypass);
        }
        if (rejection == null) {
            rejection = k.guards.canAllocate(pfn, order, swapIn.tagged(mm));
        }
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @SlotNo int slot = k.calls.slot(mm);
        int indexInFolio = indexInFolio(slot, order);
        @SlotNo int first = Ids.slot(slot - indexInFolio);
        k.pages.alloc(pfn, order, /* zero= */ false, swapIn.tagged(mm));
        if (bypass) {
            claim(first, 1 << order);
        } else {
            k.release.addToSwapCache(pfn, first);
        }
        for (int i = 0; i < 1 << order; i++) {
            k.frames.setData(Ids.pfn(pfn + i), k.swap.data(Ids.slot(first + i)));
            k.arch.swapSlotRead(Ids.slot(first + i));
            if (!bypass) {
                k.arch.swapCacheRead(Ids.slot(first + i), Ids.pfn(pfn + i));
            }
        }
        // Record the faulting page in the call in progress, for map().
        k.calls.swapIn(mm, k.calls.va(mm), slot, Ids.pfn(pfn + indexInFolio), bypass);
        return ResultCode.OK;
    }

    /** The index, within a folio of this order, of the page that is read from the slot. */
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
        int first = va - indexInFolio(k.calls.slot(mm), order);
        if (first < 0 || !Geometry.aligned(first, order, k.geometry.vas())) {
            return Rejection.NOT_ALIGNED;
        }
        for (int i = 0; i < 1 << order; i++) {
            if (k.mms.vma(mm, Ids.vpn(first + i)) != vma) {
                return Rejection.SPANS_VMAS;
            }
        }
        return null;
    }

    /** {@code __swap_cache_add_check}: every slot must have a non-zero swap count and no {@code SWAP_HAS_CACHE}. */
    private @Nullable Rejection slotsGuard(int mm, int order, boolean bypass) {
        @SlotNo int slot = k.calls.slot(mm);
        int first = slot - indexInFolio(slot, order);
        for (int i = 0; i < 1 << order; i++) {
            if (first + i >= k.geometry.slots()) {
                return Rejection.SLOT_UNUSED;
            }
            // The model has no large shmem folios, so a shmem slot must not become part of a large folio.
            if (!bypass && k.cache.holdsSlot(Ids.slot(first + i))) {
                return Rejection.FILE_BACKED;
            }
            Rejection rejection = k.guards.canReadSlot(Ids.slot(first + i));
            if (rejection != null) {
                return rejection;
            }
        }
        return bypass && !swapIn.bypassesSwapCache(slot) ? Rejection.NO_BYPASS : null;
    }

    /** {@code swapcache_prepare}: claims the slots for a read that bypasses the swap cache. */
    private void claim(@SlotNo int first, int slots) {
        for (int i = 0; i < slots; i++) {
            k.swap.setHasCache(Ids.slot(first + i));
        }
    }

    // ---- map

    /** Maps the whole folio if its swap entries are unchanged. Otherwise maps one page or fails with EAGAIN. */
    public long map(int mm) {
        return finishFault(mm, /* writable= */ false);
    }

    /**
     * Ends the fault in one of four ways, which the comments below name.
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
        boolean bypass = k.calls.bypass(mm);
        @PfnNo int head = k.frames.head(pfn);
        int pages = k.frames.pages(pfn);
        int indexInFolio = pfn - head;
        boolean folioHoldsSlot = bypass || k.frames.slot(pfn) == slot;
        if (folioHoldsSlot && ptesSame(mm, va - indexInFolio, slot - indexInFolio, pages)) {
            // Nothing has changed: map the whole folio.
            k.calls.end(mm);
            mapFolio(mm, Ids.vpn(va - indexInFolio), Ids.slot(slot - indexInFolio), head, bypass, writable);
            return ResultCode.OK;
        }
        if (bypass) {
            // Nobody else can find the folio: free it, and let the fault start again.
            k.calls.end(mm);
            k.release.put(pfn);
            unclaim(Ids.slot(slot - indexInFolio), pages);
            return ResultCode.failed(Errno.EAGAIN);
        }
        if (!folioHoldsSlot || !swapIn.pteSame(mm, va, slot) || inUse(pfn)) {
            // The ordinary path maps only the faulting page, or fails if that has changed too.
            return swapIn.finishFault(mm, writable);
        }
        // The folio is unused and cannot be mapped whole: drop it, and let the fault start again.
        k.calls.end(mm);
        k.release.dropFromSwapCache(head);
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
            // The fault must wait while another task initialises the tags of one of the pages.
            if (k.mapping.waitsForTags(k.mapping.swappedIn(mm, k.calls.va(mm), Ids.pfn(head + i)))) {
                return Rejection.TAGS_LOCKED;
            }
        }
        return null;
    }

    /**
     * Whether the PTEs from {@code first} are still swap entries of one VMA, for consecutive slots from {@code slot}
     * and with equal exclusive bits ({@code can_swapin_thp}).
     */
    protected boolean ptesSame(int mm, int first, int slot, int pages) {
        if (first < 0 || first + pages > k.geometry.vas()) {
            return false;
        }
        long pte = k.mms.pte(mm, Ids.vpn(first));
        byte vma = k.mms.vma(mm, Ids.vpn(first));
        for (int i = 0; i < pages; i++) {
            @VpnNo int va = Ids.vpn(first + i);
            boolean exclusive = PteCodec.isSwap(pte) && PteCodec.swapExclusive(pte);
            if (k.mms.pte(mm, va) != k.swap.entry(Ids.slot(slot + i), exclusive) || k.mms.vma(mm, va) != vma) {
                return false;
            }
        }
        return true;
    }

    /** Whether the folio must stay in the swap cache: it is mapped, dirty or under writeback. */
    protected boolean inUse(@PfnNo int pfn) {
        return k.frames.folioMapcount(pfn) > 0 || k.frames.dirty(pfn) || k.frames.writeback(pfn);
    }

    /**
     * Maps the folio, restoring tags before {@code swap_free} can drop them. The first mapping inherits the fault's
     * reference.
     */
    private void mapFolio(int mm, @VpnNo int va, @SlotNo int slot, @PfnNo int head, boolean bypass, boolean writable) {
        int pages = k.frames.pages(head);
        boolean exclusive = swapIn.exclusive(k.mms.pte(mm, va), bypass);
        restore(slot, head);
        for (int i = 0; i < pages; i++) {
            @PfnNo int pfn = Ids.pfn(head + i);
            @VpnNo int at = Ids.vpn(va + i);
            if (i > 0) {
                k.frames.get(pfn);
            }
            k.arch.restoreOne(mm, at, k.mapping.swappedIn(mm, at, pfn), Ids.slot(slot + i), pfn);
            k.mapping.prepareRemap(pfn, exclusive);
            swapIn.install(mm, at, Ids.slot(slot + i), pfn, writable);
            k.release.swapFree(Ids.slot(slot + i));
        }
        if (bypass) {
            unclaim(slot, pages);
        }
    }

    /** {@code arch_swap_restore}: restores the tags of the whole folio, given its first slot. */
    protected void restore(@SlotNo int slot, @PfnNo int head) {
        k.mapping.swapRestore(slot, head);
    }

    /** {@code swapcache_clear}: releases the slots that {@link #claim} has claimed. */
    private void unclaim(@SlotNo int first, int slots) {
        for (int i = 0; i < slots; i++) {
            k.release.swapcacheClear(Ids.slot(first + i));
        }
    }
}
