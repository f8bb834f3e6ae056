package dev.pagetwin.impl.path.access;

import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.VpnNo;

/** A store instruction, with a pointer whose tag matches. */
public class Store extends KernelPath {
    public Store(Core k) {
        super(k);
    }

    public long store(int mm, @VpnNo int va, int data) {
        Rejection rejection = k.guards.canAccess(mm, va, /* write= */ true);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        k.frames.setData(PteCodec.pfn(k.mms.pte(mm, va)), data);
        // The hardware dirty bit update.
        k.mms.markDirty(mm, va);
        return ResultCode.OK;
    }
}
