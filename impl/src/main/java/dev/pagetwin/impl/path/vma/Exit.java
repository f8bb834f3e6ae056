package dev.pagetwin.impl.path.vma;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.CallKind;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.ZapReason;

/** {@code exit_mmap}: the whole address space is zapped; the last zap removes it. */
public class Exit extends KernelPath {
    public Exit(Core k) {
        super(k);
    }

    public long exit(int mm) {
        Rejection rejection = k.guards.canBeginCall(mm);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        if (!hasOtherLiveProcess(mm)) {
            return ResultCode.rejected(Rejection.LAST_MM);
        }
        k.zap.begin(mm, Ids.vpn(0), k.mms.lastVa(), ZapReason.EXIT);
        return ResultCode.OK;
    }

    private boolean hasOtherLiveProcess(int mm) {
        for (int other = 0; other < k.geometry.mms(); other++) {
            boolean exiting = k.calls.is(other, CallKind.ZAPPING) && k.calls.reason(other) == ZapReason.EXIT;
            if (other != mm && k.mms.alive(other) && !exiting) {
                return true;
            }
        }
        return false;
    }
}
