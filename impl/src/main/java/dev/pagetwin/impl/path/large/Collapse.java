package dev.pagetwin.impl.path.large;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.CallKind;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.mm.VmaFlags;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.VpnNo;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * {@code collapse_huge_page}: replaces the pages of an aligned range, the sources, with one large folio, in three
 * steps:
 *
 * <ol>
 *   <li>{@link #collapse} allocates the folio and locks the sources.
 *   <li>{@link #copy} copies their data and tags.
 *   <li>{@link #install} maps the folio and releases the sources. {@link #abort} gives up instead.
 * </ol>
 */
public class Collapse extends KernelPath {
    public Collapse(Core k) {
        super(k);
    }

    // ---- begin

    /**
     * Allocates the new folio, and locks each source and takes a reference on it. Fails with ENOMEM if the allocation
     * fails, and with EBUSY if a source has an extra reference.
     *
     * @param pfn the first frame of the new folio, or {@link Ids#NO_PFN} if its allocation fails
     * @param busy whether to act as if another thread held a brief extra reference to a source page
     */
    public long collapse(int mm, @VpnNo int va, int order, @PfnNo int pfn, boolean busy) {
        Rejection rejection = collapseGuard(mm, va, order, pfn);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        if (pfn == Ids.NO_PFN) {
            return ResultCode.failed(Errno.ENOMEM);
        }
        @VpnNo int last = Ids.vpn(va + (1 << order) - 1);
        for (int at = va; at <= last; at++) {
            @PfnNo int source = pageAt(mm, Ids.vpn(at));
            if (source != Ids.NO_PFN && hasExtraReference(source, busy)) {
                return ResultCode.failed(Errno.EBUSY);
            }
        }
        k.pages.alloc(pfn, order, /* zero= */ false, /* tagged= */ false);
        for (int at = va; at <= last; at++) {
            @PfnNo int source = pageAt(mm, Ids.vpn(at));
            // Several sources may belong to one large folio, which is locked only once.
            if (source != Ids.NO_PFN && !k.frames.locked(source)) {
                k.frames.get(source);
                k.frames.setLock(source, FolioLock.COLLAPSE);
            }
        }
        k.calls.recordCollapse(mm, va, last, pfn, /* copied= */ false);
        return ResultCode.OK;
    }

    private @Nullable Rejection collapseGuard(int mm, @VpnNo int va, int order, @PfnNo int pfn) {
        Rejection rejection = k.guards.requireAlignedRange(mm, va, order);
        if (rejection != null) {
            return rejection;
        }
        if (!VmaFlags.prot(k.mms.vma(mm, va)).readable()) {
            return Rejection.NOT_PERMITTED;
        }
        boolean anyPresent = false;
        boolean anyLocked = false;
        for (int i = 0; i < 1 << order; i++) {
            long pte = k.mms.pte(mm, Ids.vpn(va + i));
            if (PteCodec.isSwap(pte) || PteCodec.isMigration(pte)) {
                return Rejection.NOT_PRESENT;
            }
            anyPresent |= PteCodec.isPresent(pte);
            anyLocked |= PteCodec.isPresent(pte) && k.frames.locked(PteCodec.pfn(pte));
        }
        if (k.mms.isPmdMapped(mm, va)) {
            return Rejection.PMD_MAPPED;
        }
        // The model of collapse does not reserve tag storage, so it refuses a tagged VMA if tag storage is dynamic.
        if (k.storage.isDynamic() && VmaFlags.mte(k.mms.vma(mm, va))) {
            return Rejection.NOT_TAGGABLE;
        }
        if (!anyPresent) {
            return Rejection.NOT_PRESENT;
        }
        return anyLocked ? Rejection.FOLIO_LOCKED : k.guards.canAllocate(pfn, order, /* tagged= */ false);
    }

    private @PfnNo int pageAt(int mm, @VpnNo int va) {
        long pte = k.mms.pte(mm, va);
        return PteCodec.isPresent(pte) ? PteCodec.pfn(pte) : Ids.NO_PFN;
    }

    /** Whether the page has references other than mappings and the swap cache (see {@code is_refcount_suitable}). */
    protected boolean hasExtraReference(@PfnNo int pfn, boolean busy) {
        // The swap cache holds one reference for each page.
        int swapCacheReferences = k.frames.inSwapCache(pfn) ? k.frames.pages(pfn) : 0;
        return busy || k.frames.refcount(pfn) > k.pmd.mappingReferences(pfn) + swapCacheReferences;
    }

    // ---- copy

    /**
     * {@code __collapse_huge_page_copy}: copies each source with its tags. The page for an address without a source is
     * zeroed.
     */
    public long copy(int mm) {
        Rejection rejection = k.guards.requireCall(mm, CallKind.COLLAPSING);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        if (k.calls.copied(mm)) {
            return ResultCode.rejected(Rejection.COPIED);
        }
        @VpnNo int first = k.calls.va(mm);
        @VpnNo int last = k.calls.last(mm);
        @PfnNo int to = k.calls.page(mm);
        for (int at = first; at <= last; at++) {
            @PfnNo int source = pageAt(mm, Ids.vpn(at));
            @PfnNo int target = Ids.pfn(to + at - first);
            if (source == Ids.NO_PFN) {
                clearPage(target);
            } else {
                copyPage(target, source);
            }
        }
        k.calls.recordCollapse(mm, first, last, to, /* copied= */ true);
        return ResultCode.OK;
    }

    /** {@code copy_mc_user_highpage}: copies the data, then the tags. */
    protected void copyPage(@PfnNo int to, @PfnNo int from) {
        k.frames.setData(to, k.frames.data(from));
        copyTags(to, from);
    }

    protected void copyTags(@PfnNo int to, @PfnNo int from) {
        k.arch.copyHighpage(to, from);
    }

    /** {@code clear_user_highpage}: zeroes the data. Tags are initialised when the page is mapped. */
    protected void clearPage(@PfnNo int to) {
        k.frames.setData(to, 0);
        k.arch.prepNewPage(to, /* zero= */ true, /* zeroTags= */ false);
    }

    // ---- install

    /** {@code __collapse_huge_page_copy_succeeded}: maps the new folio, and releases the sources. */
    public long install(int mm) {
        Rejection rejection = k.guards.requireCall(mm, CallKind.COLLAPSING);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        if (!k.calls.copied(mm)) {
            return ResultCode.rejected(Rejection.NOT_COPIED);
        }
        @VpnNo int first = k.calls.va(mm);
        @VpnNo int last = k.calls.last(mm);
        @PfnNo int to = k.calls.page(mm);
        unlockSources(mm, first, last);
        k.calls.end(mm);
        byte vma = k.mms.vma(mm, first);
        for (int at = first; at <= last; at++) {
            long old = k.mms.pte(mm, Ids.vpn(at));
            if (at > first) {
                // Each PTE holds a reference. The first PTE takes over the allocation's reference.
                k.frames.get(to);
            }
            @PfnNo int newPage = Ids.pfn(to + at - first);
            long newPte = PteCodec.present(newPage, VmaFlags.prot(vma), VmaFlags.mte(vma), /* dirty= */ true);
            k.mapping.mapNew(mm, Ids.vpn(at), newPte);
            if (PteCodec.isPresent(old)) {
                // folio_remove_rmap_pte, free_swap_cache and folio_put.
                k.release.unmap(PteCodec.pfn(old));
            }
        }
        return ResultCode.OK;
    }

    // ---- abort

    /**
     * {@code __collapse_huge_page_copy_failed}: unlocks the sources and frees the new folio. Linux must also restore
     * the old PTEs, but the model has never removed them.
     */
    public long abort(int mm) {
        Rejection rejection = k.guards.requireCall(mm, CallKind.COLLAPSING);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @PfnNo int to = k.calls.page(mm);
        unlockSourcesAfterAbort(mm, k.calls.va(mm), k.calls.last(mm));
        k.calls.end(mm);
        k.release.put(to);
        return ResultCode.OK;
    }

    /** Separate, so that a seeded bug can break the abort alone. */
    protected void unlockSourcesAfterAbort(int mm, @VpnNo int first, @VpnNo int last) {
        unlockSources(mm, first, last);
    }

    private void unlockSources(int mm, @VpnNo int first, @VpnNo int last) {
        for (int at = first; at <= last; at++) {
            @PfnNo int source = pageAt(mm, Ids.vpn(at));
            if (source != Ids.NO_PFN && k.frames.lock(source) == FolioLock.COLLAPSE) {
                k.frames.setLock(source, FolioLock.NONE);
                k.release.put(source);
            }
        }
    }
}
