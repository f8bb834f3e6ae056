package dev.pagetwin.impl.path.fork;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.CallKind;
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

/**
 * {@code do_wp_page}: a write fault on a read-only PTE of a writable VMA. If the process is the page's only owner,
 * {@link #reuse} makes the PTE writable in one step. Otherwise {@link #copy} copies the page without the page table
 * lock, and {@link #map} installs the copy unless the PTE has changed meanwhile.
 */
public class Cow extends KernelPath {
    public Cow(Core k) {
        super(k);
    }

    public @Nullable Rejection guard(int mm, @VpnNo int va) {
        Rejection rejection = k.guards.canBeginFault(mm, va);
        if (rejection != null) {
            return rejection;
        }
        if (!VmaFlags.prot(k.mms.vma(mm, va)).writable()) {
            return Rejection.NOT_PERMITTED;
        }
        long pte = k.mms.pte(mm, va);
        if (!PteCodec.isPresent(pte)) {
            return Rejection.NOT_PRESENT;
        }
        if (k.mms.isPmdMapped(mm, va)) {
            return Rejection.PMD_MAPPED;
        }
        return PteCodec.prot(pte) == Prot.RO ? null : Rejection.NOT_ACCESSIBLE;
    }

    /**
     * {@code wp_can_reuse_anon_folio}: whether this PTE holds the only reference to the page. A reference of the swap
     * cache is ignored if the page can be removed from the swap cache now. Always false for large folios and KSM pages.
     */
    protected boolean reusable(@PfnNo int pfn) {
        int swapCacheRefs = k.frames.inSwapCache(pfn) ? 1 : 0;
        boolean hasNoOtherReference =
                k.frames.order(pfn) == 0 && !k.frames.ksm(pfn) && k.frames.refcount(pfn) == 1 + swapCacheRefs;
        return hasNoOtherReference && (swapCacheRefs == 0 || k.release.canFreeSwap(pfn));
    }

    /** {@code PageAnonExclusive}, which allows reuse without further checks. */
    protected boolean exclusive(@PfnNo int pfn) {
        return k.frames.anonExclusive(pfn);
    }

    // ---- reuse

    /** {@code wp_page_reuse}: makes the PTE writable without a copy, because no other process uses the page. */
    public long reuse(int mm, @VpnNo int va) {
        Rejection rejection = guard(mm, va);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @PfnNo int pfn = PteCodec.pfn(k.mms.pte(mm, va));
        boolean exclusive = exclusive(pfn);
        if (!exclusive && !reusable(pfn)) {
            return ResultCode.rejected(Rejection.SHARED);
        }
        // To become exclusive, the page must first leave the swap cache, which holds a reference to it.
        if (!exclusive && k.frames.inSwapCache(pfn)) {
            k.release.freeSwap(pfn);
        }
        // As in folio_move_anon_rmap, the page now belongs to this process alone.
        k.frames.setAnonExclusive(pfn, true);
        makeWritable(mm, va, k.mms.pte(mm, va));
        return ResultCode.OK;
    }

    /** {@code ptep_set_access_flags}: makes the PTE writable and dirty. */
    protected void makeWritable(int mm, @VpnNo int va, long pte) {
        long writablePte = PteCodec.present(PteCodec.pfn(pte), Prot.RW, PteCodec.isTagged(pte), /* dirty= */ true);
        k.mms.setAccessFlags(mm, va, PteCodec.withContOf(writablePte, pte));
    }

    // ---- copy

    /**
     * The first half of {@code wp_page_copy}: allocates a page and copies the mapped page to it. Fails with ENOMEM if
     * the allocation fails.
     *
     * @param to the frame for the copy, or {@link Ids#NO_PFN} if its allocation fails
     * @param busy whether to act as if another thread held a brief extra reference to the page, which prevents reuse
     */
    public long copy(int mm, @VpnNo int va, @PfnNo int to, boolean busy) {
        Rejection rejection = guard(mm, va);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @PfnNo int from = PteCodec.pfn(k.mms.pte(mm, va));
        // Linux would reuse this page instead of copying it.
        if (exclusive(from) || (!busy && reusable(from))) {
            return ResultCode.rejected(Rejection.EXCLUSIVE);
        }
        boolean isVmaTagged = VmaFlags.mte(k.mms.vma(mm, va));
        rejection = k.guards.canAllocate(to, isVmaTagged);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        if (to == Ids.NO_PFN) {
            return ResultCode.failed(Errno.ENOMEM);
        }
        k.frames.get(from);
        k.pages.alloc(to, /* zero= */ false, isVmaTagged);
        copyPage(to, from, isVmaTagged);
        k.calls.recordCowFault(mm, va, from, to, unshares());
        return ResultCode.OK;
    }

    /**
     * Whether the fault has {@code FAULT_FLAG_UNSHARE}: it needs a private copy in order to pin it, but does not write.
     */
    protected boolean unshares() {
        return false;
    }

    /** {@code copy_user_highpage}: copies the data, then the tags. */
    protected void copyPage(@PfnNo int to, @PfnNo int from, boolean tagged) {
        k.frames.setData(to, k.frames.data(from));
        copyTags(to, from, tagged);
    }

    protected void copyTags(@PfnNo int to, @PfnNo int from, boolean tagged) {
        k.arch.copyUserHighpage(to, from, tagged);
    }

    // ---- map

    /** The rest of {@code wp_page_copy}: maps the copy, or fails with EAGAIN if the PTE changed. */
    public long map(int mm) {
        Rejection rejection = k.guards.requireCall(mm, CallKind.COPYING);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @VpnNo int va = k.calls.va(mm);
        @PfnNo int from = k.calls.cowSource(mm);
        @PfnNo int to = k.calls.page(mm);
        long pte = k.mms.pte(mm, va);
        boolean unchanged = stillMapsSourceReadOnly(pte, from);
        if (unchanged) {
            replace(mm, va, pte, from, to);
        } else {
            k.release.put(to);
        }
        k.release.put(from);
        k.calls.end(mm);
        return unchanged ? ResultCode.OK : ResultCode.failed(Errno.EAGAIN);
    }

    protected boolean stillMapsSourceReadOnly(long pte, @PfnNo int from) {
        return PteCodec.isPresent(pte) && PteCodec.pfn(pte) == from && PteCodec.prot(pte) == Prot.RO;
    }

    /** The fault's reference on the copy becomes the PTE's reference. */
    protected void replace(int mm, @VpnNo int va, long pte, @PfnNo int from, @PfnNo int to) {
        boolean unshare = k.calls.isUnshareFault(mm);
        byte vma = k.mms.vma(mm, va);
        // An unshare fault only wants a private copy, and maps it without write permission.
        Prot prot = unshare ? VmaFlags.prot(vma).min(Prot.RO) : Prot.RW;
        k.mapping.mapNew(mm, va, PteCodec.present(to, prot, VmaFlags.mte(vma), /* dirty= */ !unshare));
        // Drop the old PTE's mapping and reference. The caller drops the fault's own reference.
        k.release.unmap(from);
    }
}
