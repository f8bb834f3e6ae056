package dev.pagetwin.impl.path.access;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.mm.VmaFlags;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.VpnNo;
import org.checkerframework.checker.nullness.qual.Nullable;

/** {@code do_anonymous_page}: maps a zeroed page on first access. Can fail with ENOMEM. */
public class Fault extends KernelPath {
    public Fault(Core k) {
        super(k);
    }

    /** @param pfn the free frame to allocate, or {@link Ids#NO_PFN} to make the allocation fail */
    public long fault(int mm, @VpnNo int va, boolean write, @PfnNo int pfn) {
        Rejection rejection = guard(mm, va, write, pfn);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        if (pfn == Ids.NO_PFN) {
            return ResultCode.failed(Errno.ENOMEM);
        }
        boolean mte = VmaFlags.mte(k.mms.vma(mm, va));
        // vma_alloc_zeroed_movable_folio: for a tagged VMA the tags are zeroed with the data.
        k.pages.alloc(pfn, /* zero= */ true, mte);
        k.mapping.mapNew(mm, va, PteCodec.present(pfn, write ? Prot.RW : Prot.RO, mte, write));
        return ResultCode.OK;
    }

    private @Nullable Rejection guard(int mm, @VpnNo int va, boolean write, @PfnNo int pfn) {
        Rejection rejection = k.guards.canBeginPrivateFault(mm, va);
        if (rejection != null) {
            return rejection;
        }
        Prot prot = VmaFlags.prot(k.mms.vma(mm, va));
        if (!(write ? prot.writable() : prot.readable())) {
            return Rejection.NOT_PERMITTED;
        }
        return k.mms.pte(mm, va) == PteCodec.NONE
                ? k.guards.canAllocate(pfn, VmaFlags.mte(k.mms.vma(mm, va)))
                : Rejection.POPULATED;
    }
}
