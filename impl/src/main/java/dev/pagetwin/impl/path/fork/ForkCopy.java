package dev.pagetwin.impl.path.fork;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.CallKind;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.mm.VmaFlags;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.VpnNo;

/** {@code copy_present_page}: fork copies a pinned page for the child at once, and leaves the parent's PTE alone. */
public class ForkCopy extends Fork {
    public ForkCopy(Core k) {
        super(k);
    }

    /** Copies the next PTE's page to frame {@code to}. With {@link Ids#NO_PFN}, fork fails with ENOMEM. */
    public long forkCopy(int mm, @PfnNo int to) {
        if (!k.mms.alive(mm)) {
            return ResultCode.rejected(Rejection.NO_SUCH_MM);
        }
        if (!k.calls.is(mm, CallKind.FORKING)) {
            return ResultCode.rejected(Rejection.NO_SUCH_CALL);
        }
        @VpnNo int va = k.calls.va(mm);
        long pte = k.mms.pte(mm, va);
        if (!PteCodec.isPresent(pte) || !needsCopy(PteCodec.pfn(pte))) {
            return ResultCode.rejected(Rejection.NOT_PINNED);
        }
        if (k.mms.isPmdMapped(mm, va)) {
            return ResultCode.rejected(Rejection.PMD_MAPPED);
        }
        Rejection rejection = k.guards.canAllocate(to, VmaFlags.mte(k.mms.vma(mm, va)));
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        int child = k.calls.child(mm);
        if (to == Ids.NO_PFN) {
            return abort(mm, child);
        }
        byte vma = k.mms.vma(child, va);
        k.pages.alloc(to, /* zero= */ false, VmaFlags.mte(vma));
        k.frames.setData(to, k.frames.data(PteCodec.pfn(pte)));
        // The page table locks are held, so the hook must not sleep.
        k.storage.setAtomic(true);
        copyTags(to, PteCodec.pfn(pte), VmaFlags.mte(vma));
        k.storage.setAtomic(false);
        long copy = PteCodec.present(to, VmaFlags.prot(vma), VmaFlags.mte(vma), /* dirty= */ true);
        k.mapping.mapNew(child, va, copy);
        proceed(mm, child, va + 1);
        return ResultCode.OK;
    }

    /** The tag copy in {@code copy_user_highpage}. */
    protected void copyTags(@PfnNo int to, @PfnNo int from, boolean tagged) {
        k.arch.copyUserHighpage(to, from, tagged);
    }
}
