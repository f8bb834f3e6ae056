package dev.pagetwin.impl.path.access;

import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.VpnNo;

/** A device that shares a process's page tables through an SMMU without hardware access and dirty flag updates. */
public class Smmu extends KernelPath {
    public Smmu(Core k) {
        super(k);
    }

    /** A device read, including any access flag fault. Fails with EAGAIN if the fault would repeat. */
    public long touch(int mm, @VpnNo int va) {
        Rejection rejection = k.guards.canAccess(mm, va, /* write= */ false);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        return k.mms.resolveFlagFault(mm, va, /* write= */ false) ? ResultCode.OK : ResultCode.failed(Errno.EAGAIN);
    }

    /** A device write, including any access or dirty flag fault. Fails with EAGAIN if the fault would repeat. */
    public long store(int mm, @VpnNo int va, int data) {
        Rejection rejection = k.guards.canAccess(mm, va, /* write= */ true);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        if (!k.mms.resolveFlagFault(mm, va, /* write= */ true)) {
            // The device would fault forever.
            return ResultCode.failed(Errno.EAGAIN);
        }
        k.frames.setData(PteCodec.pfn(k.mms.pte(mm, va)), data);
        return ResultCode.OK;
    }
}
