package dev.pagetwin.impl.path.vma;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.VmaFlags;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.ForkAdvice;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.VpnNo;

/** {@code madvise_vma_behavior} for {@code MADV_DONTFORK}, {@code MADV_WIPEONFORK} and their inverses. */
public class MadviseFork extends KernelPath {
    public MadviseFork(Core k) {
        super(k);
    }

    public long madviseFork(int mm, @VpnNo int va, int len, ForkAdvice advice) {
        Rejection rejection = k.guards.canBeginRangeCall(mm, va, len);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        for (int i = va; i < va + len; i++) {
            if (advice == ForkAdvice.WIPEONFORK && !canWipe(mm, Ids.vpn(i))) {
                return ResultCode.rejected(Rejection.FILE_BACKED);
            }
        }
        for (int i = va; i < va + len; i++) {
            k.mms.setVma(mm, Ids.vpn(i), VmaFlags.advised(k.mms.vma(mm, Ids.vpn(i)), advice));
        }
        k.pmd.splitAtVmaBoundary(mm, va, Ids.vpn(va + len - 1));
        return ResultCode.OK;
    }

    /** {@code vma_is_anonymous}. */
    protected boolean canWipe(int mm, @VpnNo int va) {
        return !VmaFlags.shared(k.mms.vma(mm, va));
    }
}
