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

/**
 * {@code __split_unmapped_folio}: splits a large folio into smaller folios. The split reuses the code of migration,
 * which locks and unmaps the folio beforehand, and remaps and unlocks the new folios afterwards.
 */
public class Split extends KernelPath {
    public Split(Core k) {
        super(k);
    }

    /**
     * Splits the folio that contains {@code page}. Fails with EAGAIN if the folio has an extra reference.
     *
     * <p>For example, take a folio of the pages 0 to 15, with {@code page} 0 and {@code into} 2. An even split gives
     * four folios of four pages. An uneven split gives three folios: 0 to 3, 4 to 7, and 8 to 15.
     *
     * @param busy whether to act as if another thread held a brief extra reference to the folio
     * @param into the order of the folio that contains {@code page} afterwards
     * @param uneven false to split the whole folio into equal parts. True to halve it repeatedly, each time going on
     *     with only the half that contains {@code page}
     */
    public long split(@PfnNo int page, boolean busy, int into, boolean uneven) {
        @PfnNo int head = k.frames.head(page);
        Rejection rejection = guard(head, into, uneven);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        if (hasExtraReference(head, busy)) {
            return ResultCode.failed(Errno.EAGAIN);
        }
        // An even split runs the loop once. An uneven split runs it once for each halving.
        int firstOrder = uneven ? k.frames.order(head) - 1 : into;
        for (int order = firstOrder; order >= into; order--) {
            // Linux has no anonymous folios of order 1, so an uneven split goes from order 2 straight to order 0.
            if (order != 1) {
                splitTo(k.frames.head(page), order);
            }
        }
        return ResultCode.OK;
    }

    /** {@code __split_folio_to_order}: splits the folio that starts at {@code head} into equal folios of this order. */
    private void splitTo(@PfnNo int head, int order) {
        int oldPages = k.frames.pages(head);
        boolean inSwapCache = k.frames.inSwapCache(head);
        @SlotNo int firstSlot = k.frames.slot(head);
        k.frames.split(head, order);
        int pagesPerNewFolio = 1 << order;
        // The first new folio keeps the old head page, with its flags and its slot.
        for (int offset = pagesPerNewFolio; offset < oldPages; offset += pagesPerNewFolio) {
            @PfnNo int newHead = Ids.pfn(head + offset);
            copyFlagsToNewHead(newHead, head);
            if (inSwapCache) {
                // The pages of a folio have consecutive swap slots.
                k.frames.setSlot(newHead, Ids.slot(firstSlot + offset));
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
        // A folio with a migration destination was locked for a real migration, and must not be split.
        if (k.frames.migrationTo(pfn) != Ids.NO_PFN) {
            return Rejection.COPIED;
        }
        if (k.frames.order(pfn) <= into) {
            return Rejection.NOT_LARGE;
        }
        // A folio in the swap cache can be split only evenly, and only into single pages.
        if (k.frames.inSwapCache(pfn) && (into > 0 || uneven)) {
            return Rejection.CACHED;
        }
        if (k.frames.folioMapcount(pfn) > 0) {
            return Rejection.STILL_MAPPED;
        }
        return k.mms.pmdEntriesOf(k.frames.head(pfn)) > 0 ? Rejection.PMD_MAPPED : null;
    }

    /** {@code page_ref_freeze}: whether anyone but the swap cache and the splitting thread holds a reference. */
    protected boolean hasExtraReference(@PfnNo int pfn, boolean busy) {
        int ownReferences = 1;
        int swapCacheReferences = k.frames.inSwapCache(pfn) ? k.frames.pages(pfn) : 0;
        return busy || k.frames.refcount(pfn) != ownReferences + swapCacheReferences;
    }

    /**
     * Copies the folio's flags from the old {@code head} to {@code tail}, a former tail page that now heads a new
     * folio. {@code PG_mte_tagged} is not copied, because each page has its own.
     */
    protected void copyFlagsToNewHead(@PfnNo int tail, @PfnNo int head) {
        k.frames.setLock(tail, k.frames.lock(head));
        k.frames.setDirty(tail, k.frames.dirty(head));
        k.frames.setLazyFree(tail, k.frames.lazyFree(head));
    }
}
