package dev.pagetwin.impl.path.vma;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.VpnNo;
import dev.pagetwin.spec.id.ZapReason;

/** {@code do_vmi_munmap}: removes the VMAs immediately. {@link Zap} then clears the PTEs. */
public class Munmap extends KernelPath {
    public Munmap(Core k) {
        super(k);
    }

    public long munmap(int mm, @VpnNo int va, int len) {
        Rejection rejection = k.guards.canBeginRangeCall(mm, va, len);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        k.zap.begin(mm, va, Ids.vpn(va + len - 1), ZapReason.MUNMAP);
        return ResultCode.OK;
    }
}
