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

/**
 * The step of a fork that handles a pinned page ({@code copy_present_page}). Such a page cannot be shared
 * copy-on-write, so the child gets its own copy at once. The parent's PTE stays as it is.
 */
public class ForkCopy extends Fork {
    public ForkCopy(Core k) {
        super(k);
    }

    /**
     * Copies the page of the parent's next PTE, and maps the copy in the child.
     *
     * @param to the frame for the copy, or {@link Ids#NO_PFN} to make the allocation, and so the fork, fail with ENOMEM
     */
    public long forkCopy(int mm, @PfnNo int to) {
        if (!k.mms.alive(mm)) {
            return ResultCode.rejected(Rejection.NO_SUCH_MM);
        }
        if (!k.calls.is(mm, CallKind.FORKING)) {
            return ResultCode.rejected(Rejection.NO_SUCH_CALL);
        }
        @VpnNo int va = k.calls.va(mm);
        long pte = k.mms.pte(mm, va);
        boolean mapsPinnedPage = PteCodec.isPresent(pte) && childNeedsOwnPage(PteCodec.pfn(pte));
        if (!mapsPinnedPage) {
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
        byte vmaFlags = k.mms.vma(child, va);
        boolean isVmaTagged = VmaFlags.mte(vmaFlags);
        @PfnNo int from = PteCodec.pfn(pte);
        k.pages.alloc(to, /* zero= */ false, isVmaTagged);
        k.frames.setData(to, k.frames.data(from));
        // Fork holds the page table locks, so the design's copy of the tags must not sleep.
        k.storage.setAtomic(true);
        copyTags(to, from, isVmaTagged);
        k.storage.setAtomic(false);
        long childPte = PteCodec.present(to, VmaFlags.prot(vmaFlags), isVmaTagged, /* dirty= */ true);
        k.mapping.mapNew(child, va, childPte);
        proceed(mm, child, va + 1);
        return ResultCode.OK;
    }

    /** Lets the architecture copy the tags ({@code copy_user_highpage}). */
    protected void copyTags(@PfnNo int to, @PfnNo int from, boolean tagged) {
        k.arch.copyUserHighpage(to, from, tagged);
    }
}
