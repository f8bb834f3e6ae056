package dev.pagetwin.spec.op.swap;

import static dev.pagetwin.spec.id.Rejection.*;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Profile.Device;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.shared.TagStorageUse;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Slot;
import dev.pagetwin.spec.state.SlotId;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Reads swap slots into memory, for a fault or for readahead.
 *
 * <p>A fault's read may bypass the swap cache. The fault then claims the slot until it ends, so that no other task
 * reads or frees the slot.
 */
public final class SlotReads {
    private SlotReads() {}

    public static @Nullable Rejection canReadSlot(Machine m, SlotId slot) {
        int swapCount = m.users(slot);
        if (swapCount == 0) {
            return SLOT_UNUSED;
        }
        if (m.cachedAt(slot) != null) {
            return CACHED;
        }
        return m.claimed(slot) ? SLOT_CLAIMED : null;
    }

    /** Whether swap cache bypass is allowed: a synchronous device and a swap count of 1. */
    public static boolean bypassesSwapCache(Machine m, SlotId slot) {
        return m.bounds().profile().device() == Device.SYNC && m.users(slot) == 1;
    }

    /**
     * Reads consecutive slots, from {@code first} on, into a new folio that begins at the frame {@code page}. Unless
     * {@code bypass} is set, the folio enters the swap cache. Its tags are not restored yet.
     *
     * @param tagged whether the folio is for a VMA with memory tags
     */
    public static Machine readIntoNewFolio(
            Machine m, SlotId first, Pfn page, int order, boolean tagged, boolean bypass) {
        Folio folio = Folio.of(order).withSlot(bypass ? null : first);
        Machine out = TagStorageUse.allocateFolio(m, page, folio, tagged);
        for (int i = 0; i < folio.pages(); i++) {
            Slot slot = m.slot(first.plus(i));
            out = out.withPage(page.plus(i), m.blank().withData(slot.data()));
            if (!bypass) {
                // While a slot has a swap cache page, the model keeps the data only in that page.
                out = out.withSlot(first.plus(i), slot.withData(0));
            }
        }
        return out;
    }
}
