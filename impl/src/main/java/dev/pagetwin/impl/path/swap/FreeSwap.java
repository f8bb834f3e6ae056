package dev.pagetwin.impl.path.swap;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SlotNo;

/** {@code folio_free_swap}: removes a folio with swap count 0 from the swap cache. */
public class FreeSwap extends KernelPath {
    public FreeSwap(Core k) {
        super(k);
    }

    public long freeSwap(@PfnNo int page) {
        @PfnNo int pfn = k.frames.head(page);
        Rejection rejection = k.guards.requireCachedAndIdle(pfn);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        for (int i = 0; i < k.frames.pages(pfn); i++) {
            if (hasUsers(k.frames.slot(Ids.pfn(pfn + i)))) {
                return ResultCode.rejected(Rejection.SLOT_HAS_USERS);
            }
        }
        k.release.freeSwap(pfn);
        return ResultCode.OK;
    }

    protected boolean hasUsers(@SlotNo int slot) {
        return k.swap.count(slot) > 0;
    }
}
