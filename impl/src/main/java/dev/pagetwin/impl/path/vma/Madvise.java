package dev.pagetwin.impl.path.vma;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.Advice;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.VpnNo;
import dev.pagetwin.spec.id.ZapReason;

/**
 * {@code do_madvise}. {@code MADV_DONTNEED} starts to zap the range. {@code MADV_PAGEOUT} changes nothing here, since
 * the steps of reclaim do its work.
 */
public class Madvise extends KernelPath {
    public Madvise(Core k) {
        super(k);
    }

    public long madvise(int mm, @VpnNo int va, int len, Advice advice) {
        Rejection rejection = k.guards.canBeginRangeCall(mm, va, len);
        if (rejection == null) {
            rejection = k.guards.requireNoMlock(mm, va, len);
        }
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        switch (advice) {
            case DONTNEED -> k.zap.begin(mm, va, Ids.vpn(va + len - 1), ZapReason.DONTNEED);
            case PAGEOUT -> {}
        }
        return ResultCode.OK;
    }
}
