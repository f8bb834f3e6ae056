package dev.pagetwin.impl.rep;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.RepError;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.SwapDeviceState;

/** Compares a slot's swap count with a {@link Recount}, and checks its flags and its page in the swap cache. */
final class SlotCheck {
    private final Core k;
    private final Recount recount;

    SlotCheck(Core k, Recount recount) {
        this.k = k;
        this.recount = recount;
    }

    /** @throws RepError at the slot's first counter, flag or back pointer that disagrees with the rest */
    void check(@SlotNo int slot) {
        int swapEntries = recount.swapEntries(slot);
        if (k.swap.count(slot) != swapEntries) {
            throw new RepError("slot " + slot + ": counts " + k.swap.count(slot) + ", swap entries " + swapEntries);
        }
        checkCachedPage(slot);
        checkHasCacheFlag(slot);
        if (k.swap.inSlotCache(slot) && (swapEntries > 0 || !mayBeInSlotCache(slot))) {
            throw new RepError("slot " + slot + ": is in the swap slot cache, but in use or the cache is off");
        }
        boolean isFreed = k.swap.isFree(slot) || k.swap.inSlotCache(slot);
        if (isFreed && k.swap.data(slot) != 0) {
            throw new RepError("slot " + slot + ": is freed, but still has data");
        }
        if (!k.swap.isFree(slot) && k.swap.deviceStateOf(slot) == SwapDeviceState.OFF) {
            throw new RepError("slot " + slot + ": is not free, but its swap device is off");
        }
    }

    private void checkCachedPage(@SlotNo int slot) {
        @PfnNo int cached = k.swap.cachedAt(slot);
        if (cached == Ids.NO_PFN) {
            return;
        }
        if (cached < 0 || cached >= k.geometry.frames()) {
            throw new RepError("slot " + slot + ": caches a frame that does not exist");
        }
        if (k.frames.slot(cached) != slot) {
            throw new RepError("slot " + slot + ": caches pfn " + cached + ", which does not point back");
        }
    }

    /**
     * {@code SWAP_HAS_CACHE} must be set if and only if it has an owner, and must not have several. The owner is a page
     * in the swap cache, a fault that bypasses the swap cache, or the swap slot cache.
     */
    private void checkHasCacheFlag(@SlotNo int slot) {
        int swapCacheOwners = k.swap.cachedAt(slot) == Ids.NO_PFN ? 0 : 1;
        int slotCacheOwners = k.swap.inSlotCache(slot) ? 1 : 0;
        int cacheOwners = swapCacheOwners + recount.bypassingFaults(slot) + slotCacheOwners;
        if (cacheOwners > 1) {
            throw new RepError("slot " + slot + ": SWAP_HAS_CACHE has several owners");
        }
        if (k.swap.hasCache(slot) != (cacheOwners == 1)) {
            throw new RepError(
                    "slot " + slot + ": SWAP_HAS_CACHE is " + k.swap.hasCache(slot) + ", for " + cacheOwners);
        }
    }

    private boolean mayBeInSlotCache(@SlotNo int slot) {
        return k.tuning.slotCache()
                && k.swap.deviceStateOf(slot) == SwapDeviceState.ON
                && !k.swap.anyDeviceIs(SwapDeviceState.IN_SWAPOFF);
    }
}
