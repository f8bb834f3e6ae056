package dev.pagetwin.impl.path.shared;

import dev.pagetwin.impl.FreeListener;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.SwapDeviceState;
import dev.pagetwin.spec.id.VpnNo;

/**
 * Drops references to pages and swap slots, and frees them when the last is gone. Also adds folios to the swap cache
 * and removes them, since the swap cache holds a reference on both the page and its slot.
 *
 * <p>A slot is in use while its swap count is above 0, or while it has {@code SWAP_HAS_CACHE}.
 */
public class Release extends KernelPath {
    public Release(Core k) {
        super(k);
    }

    // ---- pages

    /** Unlocks a folio and drops a reference. Reclaim and migration have taken both when they isolated the folio. */
    public void unlockAndPut(@PfnNo int pfn) {
        k.frames.setLock(pfn, FolioLock.NONE);
        put(pfn);
    }

    /** {@code folio_put}: drops a reference and frees the folio at zero. */
    public void put(@PfnNo int pfn) {
        if (k.frames.putTestZero(pfn)) {
            k.pages.free(pfn);
        }
    }

    /** {@code deferred_split_folio}, for a page of which a zap or a copy on write has just removed a mapping. */
    public void deferSplit(@PfnNo int pfn) {
        FreeListener freeLists = k.frames.freeListener();
        if (freeLists != null && k.frames.large(pfn)) {
            freeLists.largeFolioUnmapped(k.frames.head(pfn));
        }
    }

    /** Transfers the PTE's dirty bit to the folio ({@code folio_mark_dirty}). */
    public void keepDirty(long pte, @PfnNo int pfn) {
        if (PteCodec.isDirty(pte)) {
            k.frames.setDirty(pfn, true);
        }
    }

    /** Drops a mapping and its reference. After the last mapping, the page also leaves the swap cache if it can. */
    public void unmap(@PfnNo int pfn) {
        k.frames.removeRmap(pfn);
        deferSplit(pfn);
        freeSwapIfUnmapped(pfn);
        put(pfn);
    }

    /** {@code unpin_user_page}: drops the pin that was taken through this address, and the pin's reference. */
    public void unpin(int mm, @VpnNo int va) {
        @PfnNo int pfn = k.mms.pins().page(mm, va);
        k.mms.pins().remove(mm, va);
        k.frames.addPin(pfn, -1);
        put(pfn);
    }

    // ---- slots

    /** {@code swap_free}: decrements the swap count. Frees the slot at zero, unless it has {@code SWAP_HAS_CACHE}. */
    public void swapFree(@SlotNo int slot) {
        boolean hadSwapEntry = k.swap.decrementCount(slot);
        if (hadSwapEntry) {
            freeIfUnused(slot);
        }
    }

    /** {@code put_swap_folio}, {@code swapcache_clear}: clears {@code SWAP_HAS_CACHE} and frees the slot if unused. */
    public void clearHasCache(@SlotNo int slot) {
        k.swap.clearHasCache(slot);
        freeIfUnused(slot);
    }

    private void freeIfUnused(@SlotNo int slot) {
        if (k.swap.count(slot) == 0 && !k.swap.hasCache(slot)) {
            freeSlotNowOrLater(slot);
        }
    }

    /**
     * {@code free_swap_slot}: lets an unused slot wait in the slot cache, from which it is freed later. Frees the slot
     * at once instead if the slot cache is disabled, or if a swapoff is running.
     */
    protected void freeSlotNowOrLater(@SlotNo int slot) {
        if (k.tuning.slotCache() && !k.swap.anyDeviceIs(SwapDeviceState.IN_SWAPOFF)) {
            k.swap.setInSlotCache(slot);
        } else {
            freeSlotNow(slot);
        }
    }

    /** {@code swap_range_free}: frees the saved tags, then the slot. */
    public void freeSlotNow(@SlotNo int slot) {
        freeSavedTags(slot);
        k.swap.setFree(slot);
    }

    /** {@code arch_swap_invalidate_page}: lets the architecture free the memory tags that it has saved for the slot. */
    protected void freeSavedTags(@SlotNo int slot) {
        k.arch.swapInvalidatePage(slot);
    }

    // ---- the swap cache

    /**
     * {@code add_to_swap_cache}: gives the folio's pages consecutive slots from {@code slot}. The swap cache takes one
     * reference for each page.
     */
    public void addToSwapCache(@PfnNo int pfn, @SlotNo int slot) {
        @PfnNo int head = k.frames.head(pfn);
        k.frames.setSlot(pfn, slot);
        for (int i = 0; i < k.frames.pages(pfn); i++) {
            k.frames.get(pfn);
            k.swap.insertCache(Ids.slot(slot + i), Ids.pfn(head + i));
        }
    }

    /**
     * {@code delete_from_swap_cache}: takes the folio out of the swap cache, releases its slots that have no swap
     * entry, and drops the swap cache's references.
     */
    public void deleteFromSwapCache(@PfnNo int pfn) {
        @PfnNo int head = k.frames.head(pfn);
        @SlotNo int slot = k.frames.slot(head);
        int pages = k.frames.pages(pfn);
        // As in put_swap_folio: if no slot of a large folio has a swap entry, all its slots are freed at once.
        boolean freesAtOnce = pages > 1 && !anySlotHasUsers(pfn);
        k.frames.setSlot(pfn, Ids.NO_SLOT);
        for (int i = 0; i < pages; i++) {
            k.swap.deleteCache(Ids.slot(slot + i), Ids.pfn(head + i));
            if (freesAtOnce) {
                freeSlotNow(Ids.slot(slot + i));
            } else {
                freeIfUnused(Ids.slot(slot + i));
            }
        }
        for (int i = 0; i < pages; i++) {
            put(head);
        }
    }

    /**
     * Ends a swap-out, or an abandoned swap-in of a large folio: calls an arch hook, then {@link #deleteFromSwapCache}.
     * The folio is clean, so its slots hold its data. They stay in use if swap entries refer to them.
     */
    public void evictCleanFolio(@PfnNo int head) {
        // This hook is the architecture's last chance to save the folio's tags. The calls around it permit it to
        // allocate memory.
        k.tagAccess.beginAllocations(FailNth.NEVER);
        k.arch.swapCacheDropped(head, k.frames.slot(head));
        k.tagAccess.endAllocations();
        deleteFromSwapCache(head);
    }

    public boolean canFreeSwap(@PfnNo int pfn) {
        return k.frames.inSwapCache(pfn) && !k.frames.locked(pfn) && !k.frames.writeback(pfn) && !anySlotHasUsers(pfn);
    }

    /** {@code folio_swapped}: whether any slot of a swap cache folio has a non-zero swap count. */
    public boolean anySlotHasUsers(@PfnNo int pfn) {
        @SlotNo int slot = k.frames.slot(k.frames.head(pfn));
        for (int i = 0; i < k.frames.pages(pfn); i++) {
            if (hasUsers(Ids.slot(slot + i))) {
                return true;
            }
        }
        return false;
    }

    protected boolean hasUsers(@SlotNo int slot) {
        return k.swap.count(slot) > 0;
    }

    /**
     * {@code folio_free_swap}: takes a folio without swap entries out of the swap cache. The folio then holds the only
     * copy of its data, so it is marked dirty.
     */
    public void freeSwap(@PfnNo int pfn) {
        k.frames.setDirty(pfn, true);
        deleteFromSwapCache(pfn);
    }

    /** {@code free_swap_cache}: an unmapped page leaves the swap cache if it can. */
    public void freeSwapIfUnmapped(@PfnNo int pfn) {
        if (k.frames.folioMapcount(pfn) == 0 && canFreeSwap(pfn)) {
            freeSwap(pfn);
        }
    }
}
