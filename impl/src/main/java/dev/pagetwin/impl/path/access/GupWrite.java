package dev.pagetwin.impl.path.access;

import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.VpnNo;
import org.checkerframework.checker.nullness.qual.Nullable;

/** A write by the kernel through {@code get_user_pages}. */
public class GupWrite extends KernelPath {
    public GupWrite(Core k) {
        super(k);
    }

    public long gupWrite(int mm, @VpnNo int va, int data) {
        Rejection rejection = guard(mm, va);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @PfnNo int pfn = PteCodec.pfn(k.mms.pte(mm, va));
        k.frames.setData(pfn, data);
        markDirty(pfn);
        return ResultCode.OK;
    }

    private @Nullable Rejection guard(int mm, @VpnNo int va) {
        Rejection rejection = k.guards.canBeginFault(mm, va);
        if (rejection == null) {
            rejection = k.guards.canAccess(mm, va, /* write= */ true);
        }
        if (rejection != null) {
            return rejection;
        }
        return k.frames.locked(PteCodec.pfn(k.mms.pte(mm, va))) ? Rejection.FOLIO_LOCKED : null;
    }

    /** {@code set_page_dirty_lock}, since the write has dirtied no PTE. */
    protected void markDirty(@PfnNo int pfn) {
        k.frames.setDirty(pfn, true);
    }
}
