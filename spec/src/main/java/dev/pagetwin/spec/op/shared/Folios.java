package dev.pagetwin.spec.op.shared;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.id.SwapDeviceState;
import dev.pagetwin.spec.id.TagState;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Slot;
import dev.pagetwin.spec.state.SlotId;
import java.util.List;
import java.util.function.ToIntFunction;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Helpers of the operations that act on a whole folio, given any of its pages: counting, allocating, copying, and
 * leaving the swap cache.
 *
 * <p>The state stores no reference counts, but computes them from its PTEs, caches, pins, locks and calls.
 */
public final class Folios {
    private Folios() {}

    /** The folio's mappings, counting a PMD mapping once ({@code folio_mapcount}). */
    public static int mappingReferences(Machine m, Pfn page) {
        int countingEachPage = m.mappingsOfFolio(page);
        int tailPagesOfPmdMappings = m.mappingsWithoutRef(page);
        return countingEachPage - tailPagesOfPmdMappings;
    }

    public static int pins(Machine m, Pfn page) {
        return m.pinsOfFolio(page);
    }

    public static int migrationEntries(Machine m, Pfn page) {
        return sum(m, page, m::migrations);
    }

    /** How many swap entries refer to a slot of a folio in the swap cache ({@code folio_swapped}). */
    public static int swapCount(Machine m, Pfn page) {
        return sum(m, page, subpage -> m.users(slot(m, subpage)));
    }

    private static int sum(Machine m, Pfn page, ToIntFunction<Pfn> number) {
        int sum = 0;
        for (Pfn subpage : m.pagesOf(page)) {
            sum += number.applyAsInt(subpage);
        }
        return sum;
    }

    /** @throws IllegalStateException if the page has none */
    public static SlotId slot(Machine m, Pfn page) {
        SlotId slot = m.slotOf(page);
        if (slot == null) {
            throw new IllegalStateException(page + " is not in the swap cache");
        }
        return slot;
    }

    /** The expected reference count of an isolated, unmapped folio, including the swap cache's references. */
    public static int expectedReferences(Folio folio) {
        return 1 + (folio.cached() ? folio.pages() : 0); // 1 for the isolation; the swap cache has one per page
    }

    /** {@code folio_unlock}, for a folio that stays allocated. */
    public static Machine unlock(Machine m, Pfn page) {
        return m.withFolio(page, m.folio(page).withLock(FolioLock.NONE));
    }

    // ---- allocation

    /**
     * Requires naturally aligned, free frames that can be tagged if needed. A null page stands for an allocation that
     * fails, which is always possible.
     *
     * @param tagged whether the pages are for a tagged VMA, or get copied tags ({@code __GFP_TAGGED})
     */
    public static @Nullable Rejection canAllocate(Machine m, @Nullable Pfn page, int order, boolean tagged) {
        if (page == null) {
            return null;
        }
        if (!Bounds.aligned(page.index(), order, m.bounds().pages())) {
            return Rejection.NOT_ALIGNED;
        }
        for (int i = 0; i < 1 << order; i++) {
            if (tagged && !m.taggable(page.plus(i))) { // the hardware has no place for this frame's tags
                return Rejection.NOT_TAGGABLE;
            }
        }
        for (int i = 0; i < 1 << order; i++) {
            if (!m.free(page.plus(i))) {
                return Rejection.PAGE_IN_USE;
            }
        }
        for (int i = 0; i < 1 << order; i++) {
            if (m.unavailableForData(page.plus(i))) { // the frame holds other frames' tags, or is about to
                return Rejection.HOLDS_TAGS;
            }
        }
        return null;
    }

    /** Requires naturally aligned, free slots; null models a failed allocation. */
    public static @Nullable Rejection requireFreeSlots(Machine m, @Nullable SlotId slot, int order) {
        if (slot == null) {
            return null;
        }
        if (!Bounds.aligned(slot.index(), order, m.bounds().slots())) {
            return Rejection.NOT_ALIGNED;
        }
        for (int i = 0; i < 1 << order; i++) {
            if (m.slot(slot.plus(i)).state() != SlotState.FREE) {
                return Rejection.SLOT_IN_USE;
            }
        }
        return null;
    }

    /**
     * Whether a swap device of higher priority than this slot's device has room for a folio of this order
     * ({@code get_swap_pages}).
     */
    static boolean higherPriorityHasRoom(Machine m, SlotId slot, int order) {
        SlotId firstOfDevice = m.bounds().slotsOf(m.bounds().swapDeviceOf(slot)).get(0);
        // Slots are numbered by their devices' priority, highest first. So try all slots below this device's first.
        for (SlotId candidate : m.bounds().slotIds().subList(0, firstOfDevice.index())) {
            if (m.deviceStateOf(candidate) == SwapDeviceState.ON && requireFreeSlots(m, candidate, order) == null) {
                return true;
            }
        }
        return false;
    }

    public static Machine addToSwapCache(Machine m, Pfn page, SlotId first) {
        Machine out = m.withFolio(page, m.folio(page).withSlot(first));
        for (int i = 0; i < m.folio(page).pages(); i++) {
            out = out.withSlot(first.plus(i), Slot.ALLOCATED);
        }
        return out;
    }

    // ---- copying

    /**
     * The page that {@code copy_highpage} makes. It has the source's data, and the source's tags only if those are
     * fully initialised. It is not marked exclusive.
     */
    public static Page copy(Page source) {
        Page copy = source.tagged() ? source : source.withoutTags(TagState.UNTAGGED);
        return copy.withExclusive(false);
    }

    public static Machine copyPages(Machine m, Pfn from, Pfn to) {
        Machine out = m;
        int indexInFolio = 0;
        for (Pfn page : m.pagesOf(from)) {
            out = out.withPage(m.head(to).plus(indexInFolio), m.page(page));
            indexInFolio++;
        }
        return out;
    }

    // ---- leaving the swap cache

    /** Removes the folio from the swap cache and frees it; its slots now hold the data. */
    public static Machine removeFromSwapCache(Machine m, Pfn page) {
        Machine freed = m.withFree(page);
        return handDataToSlots(freed, /* before= */ m, page);
    }

    /** Like {@link #removeFromSwapCache}, but the folio survives while it has references. */
    public static Machine removeFromSwapCacheAndPut(Machine m, Pfn page) {
        Machine uncached = m.withFolio(page, m.folio(page).withSlot(null));
        return Release.put(handDataToSlots(uncached, /* before= */ m, page), page);
    }

    /**
     * Copies the folio's data to its slots, and frees the slots to which no swap entry refers. While a folio is in the
     * swap cache, the model keeps the data only in the folio. So the slots get it only now, and not at writeback.
     *
     * @param after the state in which the folio has left the swap cache
     * @param before the state in which it still has its data and slots
     */
    private static Machine handDataToSlots(Machine after, Machine before, Pfn page) {
        Machine out = after;
        List<Pfn> pages = before.pagesOf(page);
        for (Pfn subpage : pages) {
            SlotId slot = slot(before, subpage);
            out = out.withSlot(
                    slot, before.slot(slot).withData(before.page(subpage).data()));
        }
        return Release.putSwapFolio(out, slot(before, pages.get(0)), pages.size());
    }
}
