package dev.pagetwin.impl.path.fork;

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

/**
 * Kernel same-page merging ({@code try_to_merge_one_page}), in two steps. {@link #protect} write-protects a page, so
 * that its content cannot change. {@link #merge} then replaces it with another protected page of equal content, or
 * {@link #mergeZero} with the zero page.
 */
public class Ksm extends KernelPath {
    public Ksm(Core k) {
        super(k);
    }

    private @Nullable Rejection requireSmallPrivatePage(int mm, @VpnNo int va) {
        Rejection rejection = k.guards.canBeginPrivateFault(mm, va);
        if (rejection != null) {
            return rejection;
        }
        long pte = k.mms.pte(mm, va);
        if (!PteCodec.isPresent(pte)) {
            return Rejection.NOT_PRESENT;
        }
        return k.frames.large(PteCodec.pfn(pte)) ? Rejection.LARGE : null;
    }

    /** On arm64, {@code memcmp_pages} reports a tagged page as different from every other page. */
    protected boolean comparable(@PfnNo int pfn) {
        return !k.storage.hasTags(pfn);
    }

    // ---- protect

    /**
     * {@code write_protect_page}: makes the PTE read-only and clean, and makes the page a dirty, non-exclusive KSM
     * page. Fails with EBUSY on an extra reference, whose holder could still write to the page.
     *
     * @param busy whether to act as if another thread held a brief extra reference to the page
     */
    public long protect(int mm, @VpnNo int va, boolean busy) {
        Rejection rejection = requireSmallPrivatePage(mm, va);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        long pte = k.mms.pte(mm, va);
        @PfnNo int pfn = PteCodec.pfn(pte);
        if (k.frames.locked(pfn)) {
            return ResultCode.rejected(Rejection.FOLIO_LOCKED);
        }
        if (hasExtraReference(pfn, busy)) {
            return ResultCode.failed(Errno.EBUSY);
        }
        k.frames.setDirty(pfn, true);
        k.frames.setAnonExclusive(pfn, false);
        k.frames.setKsm(pfn, true);
        // As in Linux, the PTE is cleared first, and then set again read-only and clean.
        long cleared = k.mms.clearPte(mm, va);
        k.mms.setPte(mm, va, PteCodec.clean(PteCodec.wrprotect(cleared)));
        return ResultCode.OK;
    }

    protected boolean hasExtraReference(@PfnNo int pfn, boolean busy) {
        int swapCacheReferences = k.frames.inSwapCache(pfn) ? 1 : 0;
        return busy || k.frames.refcount(pfn) != k.frames.mapcount(pfn) + swapCacheReferences;
    }

    // ---- merge

    /** {@code replace_page}: points the PTE, read-only, at the page {@code to}, which has the same content. */
    public long merge(int mm, @VpnNo int va, @PfnNo int to) {
        Rejection rejection = mergeGuard(mm, va, to);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        long pte = k.mms.pte(mm, va);
        byte vma = k.mms.vma(mm, va);
        takeReference(to);
        Prot atMostReadOnly = VmaFlags.prot(vma).min(Prot.RO);
        k.mapping.map(mm, va, PteCodec.present(to, atMostReadOnly, VmaFlags.mte(vma), /* dirty= */ false));
        dropOldMapping(pte);
        return ResultCode.OK;
    }

    private @Nullable Rejection mergeGuard(int mm, @VpnNo int va, @PfnNo int to) {
        Rejection rejection = requireSmallPrivatePage(mm, va);
        if (rejection != null) {
            return rejection;
        }
        if (k.frames.isFree(to)) {
            return Rejection.PAGE_FREE;
        }
        @PfnNo int mappedPage = PteCodec.pfn(k.mms.pte(mm, va));
        if (mappedPage == to) {
            return Rejection.MERGED;
        }
        if (k.frames.mapcount(to) == 0) {
            return Rejection.NOT_MAPPED;
        }
        if (k.cache.holds(to)) {
            return Rejection.FILE_BACKED;
        }
        if (k.frames.large(to)) {
            return Rejection.LARGE;
        }
        if (k.frames.locked(mappedPage) || k.frames.locked(to)) {
            return Rejection.FOLIO_LOCKED;
        }
        // Only protect() makes a KSM page, so any other page could still be written.
        if (!isKsm(mappedPage) || !isKsm(to)) {
            return Rejection.WRITABLE;
        }
        boolean equal = k.frames.data(mappedPage) == k.frames.data(to) && comparable(mappedPage) && comparable(to);
        return equal ? null : Rejection.DIFFERENT;
    }

    /** {@code PageKsm}: the page is write-protected, so its content is stable. */
    protected boolean isKsm(@PfnNo int pfn) {
        return k.frames.ksm(pfn);
    }

    protected void takeReference(@PfnNo int pfn) {
        k.frames.get(pfn);
    }

    protected void dropOldMapping(long pte) {
        k.release.keepDirty(pte, PteCodec.pfn(pte));
        k.release.unmap(PteCodec.pfn(pte));
    }

    // ---- the zero page

    /**
     * {@code replace_page} with {@code use_zero_pages}: replaces a KSM page full of zeroes with the shared zero page.
     */
    public long mergeZero(int mm, @VpnNo int va) {
        Rejection rejection = requireSmallPrivatePage(mm, va);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        long pte = k.mms.pte(mm, va);
        @PfnNo int pfn = PteCodec.pfn(pte);
        if (k.frames.locked(pfn)) {
            return ResultCode.rejected(Rejection.FOLIO_LOCKED);
        }
        if (!isKsm(pfn)) {
            return ResultCode.rejected(Rejection.WRITABLE);
        }
        if (!likeZeroPage(pfn)) {
            return ResultCode.rejected(Rejection.DIFFERENT);
        }
        byte vma = k.mms.vma(mm, va);
        k.mms.setPte(mm, va, PteCodec.zero(VmaFlags.prot(vma).readable(), VmaFlags.mte(vma)));
        dropOldMapping(pte);
        return ResultCode.OK;
    }

    protected boolean likeZeroPage(@PfnNo int pfn) {
        return k.frames.data(pfn) == 0 && comparable(pfn);
    }
}
