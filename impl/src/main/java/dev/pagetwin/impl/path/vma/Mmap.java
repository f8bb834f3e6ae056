package dev.pagetwin.impl.path.vma;

import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.VmaFlags;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.VpnNo;

/** {@code mmap_region}: a private anonymous VMA. */
public class Mmap extends KernelPath {
    public Mmap(Core k) {
        super(k);
    }

    public long mmap(int mm, @VpnNo int va, int len, Prot prot, boolean mte) {
        Rejection rejection = k.guards.canBeginMmap(mm, va, len);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        k.mms.setVmas(mm, va, len, VmaFlags.of(prot, mte));
        return ResultCode.OK;
    }
}
