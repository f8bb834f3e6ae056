package dev.pagetwin.impl.path.fork;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.VpnNo;

/** {@code unpin_user_page} for the page pinned at an address. */
public class Unpin extends KernelPath {
    public Unpin(Core k) {
        super(k);
    }

    public long unpin(int mm, @VpnNo int va) {
        if (!k.mms.alive(mm)) {
            return ResultCode.rejected(Rejection.NO_SUCH_MM);
        }
        if (k.mms.pins().page(mm, va) == Ids.NO_PFN) {
            return ResultCode.rejected(Rejection.NOT_PINNED);
        }
        k.release.unpin(mm, va);
        return ResultCode.OK;
    }
}
