package dev.pagetwin.impl.path.large;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SlotNo;
import org.checkerframework.checker.nullness.qual.Nullable;

/** {@code __split_unmapped_folio}: splits a large folio isolated by migration. */
public class Split extends KernelPath {
    public Split(Core k) {
        super(k);
    }

    /**
     * Splits the folio. Fails with EAGAIN on an extra reference.
     *
     * @param busy whether there is a transient extra reference
     * @param into the order of the folio that contains {@code page} afterwards
     * @param uneven whether only the half that contains {@code page} is split again and again, instead of splitting the
     *     whole folio into equal parts
     */
    public long split(@PfnNo int page, boolean busy, int into, boolean uneven) {
        @PfnNo int pfn = k.frames.head(page);
        Rejection rejection = guard(pfn, into, uneven);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        if (hasExtraReference(pfn, busy)) {
            return ResultCode.failed(Errno.EAGAIN);
        }
        for (int order = uneven ? k.frames.order(pfn) - 1 : into; order >= into; order--) {
            // A repeated split skips order 1, which Linux does not support for anonymous folios.
            if (order != 1) {
                splitTo(k.frames.head(page), order);
            }
        }
        return ResultCode.OK;
    }

    /** {@code __split_folio_to_order}: all new folios have this order. */
    private void splitTo(@PfnNo int pfn, int order) {
        int pages = k.frames.pages(pfn);
        boolean cached = k.frames.inSwapCache(pfn);
        @SlotNo int slot = k.frames.slot(pfn);
        k.frames.split(pfn, order);
        for (int i = 1 << order; i < pages; i += 1 << order) {
            splitTail(Ids.pfn(pfn + i), pfn);
            if (cached) {
                // Each page of the swap cache has its own slot.
                k.frames.setSlot(Ids.pfn(pfn + i), Ids.slot(slot + i));
            }
        }
    }

    private @Nullable Rejection guard(@PfnNo int pfn, int into, boolean uneven) {
        if (k.frames.isFree(pfn)) {
            return Rejection.PAGE_FREE;
        }
        if (k.frames.lock(pfn) != FolioLock.MIGRATION) {
            return Rejection.NOT_ISOLATED;
        }
        if (k.frames.migrationTo(pfn) != Ids.NO_PFN) {
            return Rejection.COPIED;
        }
        if (k.frames.order(pfn) <= into) {
            return Rejection.NOT_LARGE;
        }
        if (k.frames.inSwapCache(pfn) && (into > 0 || uneven)) {
            return Rejection.CACHED;
        }
        if (k.frames.folioMapcount(pfn) > 0) {
            return Rejection.STILL_MAPPED;
        }
        return k.mms.pmdEntriesOf(k.frames.head(pfn)) > 0 ? Rejection.PMD_MAPPED : null;
    }

    /** {@code page_ref_freeze}: whether the folio has references other than the swap cache and the isolation. */
    protected boolean hasExtraReference(@PfnNo int pfn, boolean busy) {
        return busy || k.frames.refcount(pfn) != 1 + (k.frames.inSwapCache(pfn) ? k.frames.pages(pfn) : 0);
    }

    /** Copies the folio flags to a new head page, which keeps its own {@code PG_mte_tagged}. */
    protected void splitTail(@PfnNo int tail, @PfnNo int head) {
        k.frames.setLock(tail, k.frames.lock(head));
        k.frames.setDirty(tail, k.frames.dirty(head));
        k.frames.setLazyFree(tail, k.frames.lazyFree(head));
    }
}
