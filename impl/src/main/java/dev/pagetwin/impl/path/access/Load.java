package dev.pagetwin.impl.path.access;

import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.VpnNo;

/** A load instruction, with a pointer whose tag matches. */
public class Load extends KernelPath {
    public Load(Core k) {
        super(k);
    }

    public long load(int mm, @VpnNo int va) {
        Rejection rejection = k.guards.canAccess(mm, va, /* write= */ false);
        return rejection == null ? ResultCode.value(data(k.mms.pte(mm, va))) : ResultCode.rejected(rejection);
    }

    private int data(long pte) {
        return PteCodec.isZero(pte) ? 0 : k.frames.data(PteCodec.pfn(pte));
    }
}
