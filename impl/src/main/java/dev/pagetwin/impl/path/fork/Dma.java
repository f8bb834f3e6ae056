package dev.pagetwin.impl.path.fork;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.VpnNo;

/** A DMA write to a pinned page. */
public class Dma extends KernelPath {
    public Dma(Core k) {
        super(k);
    }

    public long dma(int mm, @VpnNo int va, int data) {
        if (!k.mms.alive(mm)) {
            return ResultCode.rejected(Rejection.NO_SUCH_MM);
        }
        @PfnNo int pfn = k.mms.pins().page(mm, va);
        if (pfn == Ids.NO_PFN) {
            return ResultCode.rejected(Rejection.NOT_PINNED);
        }
        if (!k.mms.pins().isForWrite(mm, va)) {
            return ResultCode.rejected(Rejection.NOT_PERMITTED);
        }
        k.frames.setData(pfn, data);
        // The model dirties the page at once. Linux does so later, in unpin_user_pages_dirty_lock.
        k.frames.setDirty(pfn, true);
        return ResultCode.OK;
    }
}
