package dev.pagetwin.impl.path.swap;

import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SlotNo;

/** {@code swapcache_free_entries}: a slot leaves the swap slot cache and is free. */
public class FlushSlot extends KernelPath {
    public FlushSlot(Core k) {
        super(k);
    }

    public long flushSlot(@SlotNo int slot) {
        if (!k.swap.inSlotCache(slot)) {
            return ResultCode.rejected(Rejection.NOT_IN_SLOT_CACHE);
        }
        free(slot);
        return ResultCode.OK;
    }

    protected void free(@SlotNo int slot) {
        k.release.freeSlotNow(slot);
    }
}
