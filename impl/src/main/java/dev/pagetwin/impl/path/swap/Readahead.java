package dev.pagetwin.impl.path.swap;

import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SlotNo;
import org.checkerframework.checker.nullness.qual.Nullable;

/** {@code read_swap_cache_async}: reads a slot into the swap cache without calling {@code arch_swap_restore}. */
public class Readahead extends KernelPath {
    public Readahead(Core k) {
        super(k);
    }

    public long readahead(@SlotNo int slot, @PfnNo int pfn) {
        Rejection rejection = reasonNotToRead(slot);
        if (rejection == null) {
            rejection = k.guards.canAllocate(pfn, /* tagged= */ false);
        }
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        intoCache(k, slot, pfn);
        return ResultCode.OK;
    }

    public static void intoCache(Core k, @SlotNo int slot, @PfnNo int pfn) {
        k.pages.alloc(pfn, /* zero= */ false, /* tagged= */ false);
        k.release.addToSwapCache(pfn, slot);
        k.frames.setData(pfn, k.swap.data(slot));
        k.arch.swapSlotRead(slot);
        k.arch.swapCacheRead(slot, pfn);
        k.release.put(pfn);
    }

    protected @Nullable Rejection reasonNotToRead(@SlotNo int slot) {
        return k.guards.canReadSlot(slot);
    }
}
