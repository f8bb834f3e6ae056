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
 *
 * <p>For example, after a fork, parent and child map one page read-only. If the child writes first, its fault runs
 * {@code copy} and {@code map}. The parent is then the only owner, so its write fault runs {@code reuse}.
 *
 * <p>{@code mm} is the number of an address space, and {@code va} a virtual page number. {@code k} is the kernel's
 * state ({@link Core}), of which this class uses:
 *
 * <ul>
 *   <li>{@code k.frames}: the page frames. {@code get} takes a reference.
 *   <li>{@code k.mms}: the VMAs and page tables of all address spaces.
 *   <li>{@code k.calls}: the system call or fault that is in progress in each address space.
 *   <li>{@code k.guards}: preconditions that several steps share.
 *   <li>{@code k.pages}: the page allocator.
 *   <li>{@code k.mapping}: helpers that build and install PTEs.
 *   <li>{@code k.release}: helpers that drop references, and that add folios to the swap cache or remove them.
 *   <li>{@code k.arch}: the <em>arch hooks</em>, the architecture's code for memory tags, which is under test.
 * </ul>
 *
 * <p>A <em>step</em> is one atomic operation, and returns a {@link ResultCode}. It is <em>rejected</em>, and changes
 * nothing, if a precondition does not hold. A method that returns a {@code Rejection} returns that reason, or null if
 * the step may run. The small protected methods exist for the subclass {@code Unshare}, and for subclasses with a
 * deliberate bug, which the checker must then find.
 */
public class Cow extends KernelPath {
    public Cow(Core k) {
        super(k);
    }

    /** Requires a read-only, present PTE, not a PMD mapping, in a writable VMA. */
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
        k.mms.setAccessFlags(mm, va, writablePte);
    }

    // ---- copy

    /**
     * The first half of {@code wp_page_copy}: allocates a page and copies the mapped page to it. The fault then holds a
     * reference on both pages until {@link #map}. Fails with ENOMEM if the allocation fails.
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
        // Record the fault in progress and its two pages, for map().
        k.calls.recordCowFault(mm, va, from, to, unshares());
        return ResultCode.OK;
    }

    /**
     * Whether the fault has {@code FAULT_FLAG_UNSHARE}: it needs a private copy in order to pin it, but does not write.
     * False for a write fault. The subclass {@code Unshare} returns true.
     */
    protected boolean unshares() {
        return false;
    }

    /** {@code copy_user_highpage}: copies the data, then the tags. {@code tagged} is whether the VMA has tags. */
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
            // Drop the only reference to the copy, which frees it.
            k.release.put(to);
        }
        k.release.put(from);
        k.calls.end(mm);
        return unchanged ? ResultCode.OK : ResultCode.failed(Errno.EAGAIN);
    }

    /** Rechecks under the page table lock that the PTE still maps the source page read-only. */
    protected boolean stillMapsSourceReadOnly(long pte, @PfnNo int from) {
        return PteCodec.isPresent(pte) && PteCodec.pfn(pte) == from && PteCodec.prot(pte) == Prot.RO;
    }

    /** Maps the copy in place of the source page. The fault's reference on the copy becomes the PTE's reference. */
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
