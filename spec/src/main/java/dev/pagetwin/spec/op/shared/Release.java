package dev.pagetwin.spec.op.shared;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Slot;
import dev.pagetwin.spec.state.SlotId;
import java.util.stream.IntStream;

/**
 * Frees pages and swap slots after their last user. The state stores no counters: references and swap counts are
 * derived from the PTEs and calls. So a caller first removes its PTE or reference, and then calls one of these methods.
 */
public final class Release {
    private Release() {}

    /** {@code folio_put}: the folio is freed if nothing refers to it. */
    public static Machine put(Machine m, Pfn page) {
        return m.references(page) == 0 ? m.withFree(page) : m;
    }

    /**
     * {@code swap_free}: frees an unreferenced slot, and invalidates its saved tags. The slot goes to the swap slot
     * cache unless that is disabled or swapoff is running.
     */
    public static Machine swapFree(Machine m, SlotId slot) {
        return swapFree(m, slot, !m.bounds().profile().slotCache() || m.swapoffRunning());
    }

    private static Machine swapFree(Machine m, SlotId slot, boolean skipsSlotCache) {
        if (m.users(slot) > 0 || m.cachedAt(slot) != null || m.claimed(slot)) {
            return m;
        }
        // Linux invalidates only when the slot leaves the swap slot cache. Nothing may read the tags until then.
        Machine out = m.withTagStore(m.tagStore().invalidate(slot));
        return out.withSlot(slot, skipsSlotCache ? Slot.FREE : Slot.IN_SLOT_CACHE);
    }

    /** {@code put_swap_folio}: a large folio's slots skip the swap slot cache if all are unreferenced. */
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

    /** Whether {@code folio_free_swap} succeeds: cached, unlocked, not being written, no user of any slot left. */
    public static boolean canFreeSwap(Machine m, Pfn page) {
        Folio folio = m.folio(page);
        SlotId slot = folio.slot();
        return slot != null && !folio.locked() && !folio.writeback() && Folios.swapCount(m, page) == 0;
    }

    /** {@code delete_from_swap_cache} of a folio whose content stays in memory only, which makes it dirty. */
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
     * Releases a page after an unmap: {@code free_swap_cache}, then drops the reference. The model clears
     * {@code PageAnonExclusive} with the last mapping; the kernel leaves it until the page is freed.
     */
    public static Machine putAfterUnmap(Machine m, Pfn page) {
        Machine out = m.mappings(page) > 0 ? m : m.withExclusive(page, false);
        boolean unreachable = Folios.mappings(out, page) == 0 && canFreeSwap(out, page);
        return put(unreachable ? deleteFromSwapCache(out, page) : out, page);
    }
}
