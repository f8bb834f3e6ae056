package dev.pagetwin.impl.path.access;

import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.VpnNo;
import org.checkerframework.checker.nullness.qual.Nullable;

/** {@code pte_mkdirty} in a fault, ahead of any store. */
public class DirtyPte extends KernelPath {
    public DirtyPte(Core k) {
        super(k);
    }

    public long dirtyPte(int mm, @VpnNo int va) {
        Rejection rejection = guard(mm, va);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        long pte = k.mms.pte(mm, va);
        k.mms.setAccessFlags(mm, va, PteCodec.withContOf(pteAfterFault(pte), pte));
        return ResultCode.OK;
    }

    private @Nullable Rejection guard(int mm, @VpnNo int va) {
        Rejection rejection = k.guards.canBeginFault(mm, va);
        if (rejection == null) {
            rejection = k.guards.canAccess(mm, va, /* write= */ false);
        }
        if (rejection != null) {
            return rejection;
        }
        long pte = k.mms.pte(mm, va);
        if (!PteCodec.isPresent(pte)) {
            return Rejection.NOT_PRESENT;
        }
        if (!PteCodec.prot(pte).writable() && !k.frames.anonExclusive(PteCodec.pfn(pte))) {
            return Rejection.NOT_EXCLUSIVE;
        }
        return PteCodec.isDirty(pte) ? Rejection.DIRTY : null;
    }

    /** The new PTE, with the permissions of the old. */
    protected long pteAfterFault(long pte) {
        return PteCodec.mkDirty(PteCodec.mkYoung(pte));
    }
}
