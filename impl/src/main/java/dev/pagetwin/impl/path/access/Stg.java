package dev.pagetwin.impl.path.access;

import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.VpnNo;

/** A tag store instruction, on one granule; for permission and dirtiness it is a write. */
public class Stg extends KernelPath {
    public Stg(Core k) {
        super(k);
    }

    public long stg(int mm, @VpnNo int va, int granule, int tag) {
        Rejection rejection = k.guards.canAccessTags(mm, va, /* write= */ true);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        k.frames.setTag(PteCodec.pfn(k.mms.pte(mm, va)), granule, tag);
        dirty(mm, va);
        return ResultCode.OK;
    }

    /** The hardware dirty bit update. */
    protected void dirty(int mm, @VpnNo int va) {
        k.mms.markDirty(mm, va);
    }
}
