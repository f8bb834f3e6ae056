package dev.pagetwin.impl.path.large;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.VmaFlags;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.VpnNo;

/** Operations specific to large folios. */
public class Large extends KernelPath {
    public Large(Core k) {
        super(k);
    }

    /**
     * {@code do_anonymous_page} with {@code alloc_anon_folio}: maps a zeroed large folio on a write fault. Can fail
     * with ENOMEM.
     */
    public long fault(int mm, @VpnNo int va, int order, @PfnNo int pfn) {
        Rejection rejection = k.guards.canBeginLargeFault(mm, va, order, pfn);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        if (pfn == Ids.NO_PFN) {
            return ResultCode.failed(Errno.ENOMEM);
        }
        boolean mte = VmaFlags.mte(k.mms.vma(mm, va));
        // vma_alloc_folio: in a tagged VMA, also zeroes the tags if the folio gets tag storage.
        k.pages.alloc(pfn, order, /* zero= */ true, mte);
        k.mapping.mapForWriteFault(mm, va, pfn, mte);
        return ResultCode.OK;
    }
}
