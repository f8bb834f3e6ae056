package dev.pagetwin.impl.path.large;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.fork.Cow;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.VpnNo;

/**
 * A write fault on a read-only PTE of a large folio ({@code do_wp_page}). If only the faulting process refers to the
 * folio, the fault reuses the page instead of copying it.
 */
public class LargeReuse extends KernelPath {
    /** The ordinary write fault. It reuses a page of a large folio only if that page is exclusive already. */
    private final Cow cow;

    public LargeReuse(Core k) {
        super(k);
        cow = new Cow(k);
    }

    /** {@code wp_page_reuse}: makes the page at {@code va} exclusive, and its PTE writable. */
    public long largeReuse(int mm, @VpnNo int va) {
        Rejection rejection = cow.guard(mm, va);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @PfnNo int pfn = PteCodec.pfn(k.mms.pte(mm, va));
        if (k.frames.order(pfn) == 0) {
            return ResultCode.rejected(Rejection.NOT_LARGE);
        }
        if (!k.frames.anonExclusive(pfn)) {
            if (!reusable(mm, pfn)) {
                return ResultCode.rejected(Rejection.SHARED);
            }
            if (k.frames.inSwapCache(pfn)) {
                k.release.freeSwap(pfn);
            }
            k.frames.setAnonExclusive(pfn, true);
        }
        return cow.reuse(mm, va);
    }

    /**
     * {@code __wp_can_reuse_large_anon_folio}: whether the PTEs of this process hold all references to the folio.
     * References of the swap cache are ignored if the folio can be removed from the swap cache now.
     */
    private boolean reusable(int mm, @PfnNo int pfn) {
        int mapcount = k.frames.folioMapcount(pfn);
        int swapCacheRefs = k.frames.inSwapCache(pfn) ? k.frames.pages(pfn) : 0;
        // If only one page of the folio is still mapped, Linux prefers to copy that page, which frees the whole folio.
        return mapcount > 1
                && k.frames.refcount(pfn) == mapcount + swapCacheRefs
                && (swapCacheRefs == 0 || k.release.canFreeSwap(pfn))
                && !mappedByOthers(mm, pfn);
    }

    /**
     * {@code folio_maybe_mapped_shared}: whether another process maps the folio. Linux records the owners in each
     * folio. The model subtracts this process's PTEs from the mapcount instead.
     */
    protected boolean mappedByOthers(int mm, @PfnNo int pfn) {
        int otherMappings = k.frames.folioMapcount(pfn);
        @VpnNo int va = k.mms.firstWithPage(mm, 0, k.mms.lastVa());
        while (otherMappings > 0 && va != Ids.NO_VPN) {
            long pte = k.mms.pte(mm, va);
            if (PteCodec.isPresent(pte) && k.frames.head(PteCodec.pfn(pte)) == k.frames.head(pfn)) {
                otherMappings--;
            }
            va = k.mms.firstWithPage(mm, va + 1, k.mms.lastVa());
        }
        return otherMappings > 0;
    }
}
