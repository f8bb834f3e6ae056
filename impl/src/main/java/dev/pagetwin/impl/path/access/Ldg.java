package dev.pagetwin.impl.path.access;

import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.VpnNo;

/** A tag load instruction, on one granule. */
public class Ldg extends KernelPath {
    public Ldg(Core k) {
        super(k);
    }

    public long ldg(int mm, @VpnNo int va, int granule) {
        Rejection rejection = k.guards.canAccessTags(mm, va, /* write= */ false);
        return rejection == null ? ResultCode.value(tag(k.mms.pte(mm, va), granule)) : ResultCode.rejected(rejection);
    }

    private int tag(long pte, int granule) {
        return PteCodec.isZero(pte) ? zeroPageTag(granule) : k.frames.tag(PteCodec.pfn(pte), granule);
    }

    /** The zero page's tag, cleared once in {@code cpu_enable_mte}. */
    protected int zeroPageTag(int granule) {
        return 0;
    }
}
