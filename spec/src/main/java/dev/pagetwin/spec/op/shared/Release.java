package dev.pagetwin.spec.op.shared;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Slot;
import dev.pagetwin.spec.state.SlotId;
import java.util.stream.IntStream;

/**
 * Frees pages and swap slots once their last user is gone. The model stores no counters: it computes reference counts
 * and swap counts from the rest of the state. So a caller first removes its PTE or reference, and then calls one of
 * these methods.
 */
public final class Release {
    private Release() {}

    /** {@code folio_put}: the folio is freed if nothing refers to it. */
    public static Machine put(Machine m, Pfn page) {
        return m.references(page) == 0 ? m.withFree(page) : m;
    }

    /**
     * {@code swap_free}: frees the slot if nothing refers to it, and invalidates its saved tags. The slot goes to the
     * swap slot cache, unless that cache is disabled or swapoff is running.
     */
    public static Machine swapFree(Machine m, SlotId slot) {
        boolean skipsSlotCache = !m.bounds().profile().slotCache() || m.swapoffRunning();
        return swapFree(m, slot, skipsSlotCache);
    }

    private static Machine swapFree(Machine m, SlotId slot, boolean skipsSlotCache) {
        // A slot stays in use for a swap entry, a swap cache page, or a fault that bypasses the swap cache to read it.
        if (m.users(slot) > 0 || m.cachedAt(slot) != null || m.claimed(slot)) {
            return m;
        }
        // Linux invalidates the tags later, when the slot leaves the swap slot cache. The model can do so now, because
        // nothing may read them in between.
        Machine out = m.withTagStore(m.tagStore().invalidate(slot));
        return out.withSlot(slot, skipsSlotCache ? Slot.FREE : Slot.IN_SLOT_CACHE);
    }

    /**
     * {@code put_swap_folio}: frees the unused slots of a folio that has left the swap cache. If the folio is large and
     * no swap entry refers to any of its slots, the slots skip the swap slot cache.
     */
    static Machine putSwapFolio(Machine m, SlotId first, int pages) {
        boolean freesWholeFolio = pages > 1 && IntStream.range(0, pages).allMatch(i -> m.users(first.plus(i)) == 0);
        Machine out = m;
        for (int i = 0; i < pages; i++) {
            out = freesWholeFolio
                    ? swapFree(out, first.plus(i), /* skipsSlotCache= */ true)
                    : swapFree(out, first.plus(i));
        }
        return out;
    }

    /**
     * Whether {@code folio_free_swap} succeeds. The folio must be in the swap cache, unlocked and not under writeback,
     * and no swap entry may refer to any of its slots.
     */
    public static boolean canFreeSwap(Machine m, Pfn page) {
        Folio folio = m.folio(page);
        SlotId slot = folio.slot();
        return slot != null && !folio.locked() && !folio.writeback() && Folios.swapCount(m, page) == 0;
    }

    /**
     * Takes the folio out of the swap cache, if it is there ({@code delete_from_swap_cache}). Then dirties it, as
     * {@code folio_free_swap} does after that call, because it no longer has a copy in swap.
     */
    public static Machine deleteFromSwapCache(Machine m, Pfn page) {
        Folio folio = m.folio(page);
        SlotId slot = folio.slot();
        if (slot == null) {
            return m;
        }
        Machine out = m.withFolio(page, folio.withSlot(null).withDirty(true));
        return put(putSwapFolio(out, slot, folio.pages()), page);
    }

    /**
     * Releases a page after an unmap. If the folio has no mapping left, tries to take it out of the swap cache
     * ({@code free_swap_cache}). Then frees it if nothing refers to it. The model clears {@code PageAnonExclusive} when
     * the page loses its last mapping, whereas Linux leaves the flag until the page is freed.
     */
    public static Machine putAfterUnmap(Machine m, Pfn page) {
        Machine out = m.mappings(page) > 0 ? m : m.withExclusive(page, false);
        boolean leavesSwapCache = Folios.mappingReferences(out, page) == 0 && canFreeSwap(out, page);
        return put(leavesSwapCache ? deleteFromSwapCache(out, page) : out, page);
    }
}
