package dev.pagetwin.impl.path.vma;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.VmaFlags;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.VpnNo;

/** {@code do_mlock}: prevents reclaim from unmapping the range. */
public class Mlock extends KernelPath {
    public Mlock(Core k) {
        super(k);
    }

    public long mlock(int mm, @VpnNo int va, int len) {
        return change(mm, va, len, /* locked= */ true);
    }

    protected long change(int mm, @VpnNo int va, int len, boolean locked) {
        Rejection rejection = k.guards.canBeginRangeCall(mm, va, len);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        for (int i = va; i < va + len; i++) {
            k.mms.setVma(mm, Ids.vpn(i), VmaFlags.locked(k.mms.vma(mm, Ids.vpn(i)), locked));
        }
        k.pmd.splitAtVmaBoundary(mm, va, Ids.vpn(va + len - 1));
        return ResultCode.OK;
    }
}
