package dev.pagetwin.impl.path.large;

import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.fork.Fork;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.impl.path.swap.LazyFree;
import dev.pagetwin.impl.path.vma.Mprotect;
import dev.pagetwin.impl.path.vma.Mremap;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.CallKind;
import dev.pagetwin.impl.mm.PageTables;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.VpnNo;

/** PTE batching for large folios ({@code folio_pte_batch}). */
public class Batch extends KernelPath {
    private final Fork fork;
    private final Mremap mremap;
    private final Mprotect mprotect;
    private final LazyFree lazyFree;

    public Batch(Core k) {
        super(k);
        fork = new Fork(k);
        mremap = new Mremap(k);
        mprotect = new Mprotect(k);
        lazyFree = new LazyFree(k);
    }

    /**
     * {@code folio_pte_batch}: the number of PTEs from {@code va} to {@code last} that map consecutive pages of one
     * folio with equal attributes.
     *
     * @param write whether the write bit counts ({@code FPB_RESPECT_WRITE})
     */
    public int batchLength(int mm, @VpnNo int va, @VpnNo int last, boolean write) {
        if (va == Ids.NO_VPN) {
            return 0;
        }
        long first = k.mms.word(mm, va);
        if (!PteCodec.isPresent(first)) {
            return 0;
        }
        @PfnNo int head = k.frames.head(PteCodec.pfn(first));
        int most = Math.min(head + k.frames.pages(head) - PteCodec.pfn(first), last + 1 - va);
        int n = 0;
        while (n < most && continues(mm, va, n, first, write)) {
            n++;
        }
        return n;
    }

    private boolean continues(int mm, @VpnNo int va, int n, long first, boolean write) {
        @VpnNo int page = Ids.vpn(va + n);
        long pte = k.mms.word(mm, page);
        long expected = PteCodec.advance(first, n);
        return !k.mms.leaf(mm, page)
                && (write ? matches(pte, expected) : matches(PteCodec.wrprotect(pte), PteCodec.wrprotect(expected)))
                && k.mms.vma(mm, page) == k.mms.vma(mm, va);
    }

    /** Whether two PTEs match, ignoring young, dirty and {@code PTE_CONT}. */
    protected boolean matches(long pte, long expected) {
        return PteCodec.common(pte) == PteCodec.common(expected);
    }

    // ---- fork

    /** {@code copy_present_ptes}. */
    public long fork(int mm) {
        Rejection rejection = k.guards.inCall(mm, CallKind.FORKING);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @VpnNo int va = k.calls.va(mm);
        int child = k.calls.child(mm);
        long pte = k.mms.pte(mm, va);
        if (!k.mms.leaf(mm, va) && PteCodec.isPresent(pte) && k.mapping.staysExclusive(PteCodec.pfn(pte))) {
            return ResultCode.rejected(Rejection.PINNED);
        }
        int most = equallyDirty(mm, va, pte, batchLength(mm, va, k.mms.lastVa(), /* write= */ false));
        int n = 0;
        while (n < most && !k.mapping.staysExclusive(Ids.pfn(PteCodec.pfn(pte) + n))) {
            n++;
        }
        if (n < 2) {
            return ResultCode.rejected(Rejection.NOT_LARGE);
        }
        long copy = PteCodec.mkYoung(PteCodec.withoutCont(PteCodec.wrprotect(pte)));
        for (int i = 0; i < n; i++) {
            k.frames.get(PteCodec.pfn(pte));
            fork.clearExclusive(Ids.pfn(PteCodec.pfn(pte) + i));
        }
        if (hasWritablePte(mm, va, n)) {
            k.mms.tables().wrprotectAll(mm, va, n);
        }
        k.mapping.mapAll(child, va, copy, n);
        for (int i = 0; i < n; i++) {
            k.arch.copyPte(mm, child, Ids.vpn(va + i), PteCodec.advance(copy, i));
        }
        fork.proceed(mm, child, va + n);
        return ResultCode.OK;
    }

    /** How many of {@code count} PTEs are as dirty as {@code first}. One read answers for a whole folded block. */
    private int equallyDirty(int mm, @VpnNo int va, long first, int count) {
        int n = count == 0 ? 0 : k.mms.tables().batchHint(mm, va);
        while (n < count && isAsDirty(k.mms.pte(mm, Ids.vpn(va + n)), first)) {
            n += k.mms.tables().batchHint(mm, Ids.vpn(va + n));
        }
        return Math.min(n, count);
    }

    private boolean hasWritablePte(int mm, @VpnNo int va, int count) {
        for (int i = 0; i < count; i++) {
            if (PteCodec.prot(k.mms.word(mm, Ids.vpn(va + i))).writable()) {
                return true;
            }
        }
        return false;
    }

    /** {@code FPB_RESPECT_DIRTY}: the child's PTEs are all made from the first. */
    protected boolean isAsDirty(long pte, long first) {
        return PteCodec.isDirty(pte) == PteCodec.isDirty(first);
    }

    // ---- zap

    /** {@code zap_present_folio_ptes}. */
    public long zap(int mm) {
        Rejection rejection = k.guards.inCall(mm, CallKind.ZAPPING);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @VpnNo int va = k.mms.firstPopulated(mm, k.calls.va(mm), k.calls.last(mm));
        int n = batchLength(mm, va, k.calls.last(mm), /* write= */ false);
        if (n < 2) {
            return ResultCode.rejected(Rejection.NOT_LARGE);
        }
        long first = k.mms.pte(mm, va);
        for (int i = 0; i < n; i++) {
            k.arch.zapPte(mm, Ids.vpn(va + i), PteCodec.advance(first, i));
            k.mms.displacePin(mm, Ids.vpn(va + i));
        }
        long pte = k.mms.tables().getAndClearAll(mm, va, n);
        for (int i = 0; i < n; i++) {
            long pagePte = PteCodec.advance(pte, i);
            k.zap.zapPresent(pagePte, PteCodec.pfn(pagePte));
        }
        k.zap.finishIfDone(mm);
        return ResultCode.OK;
    }

    // ---- move

    /** {@code move_ptes}. */
    public long move(int mm) {
        Rejection rejection = k.guards.inCall(mm, CallKind.MOVING);
        if (rejection == null && k.calls.next(mm) == Ids.NO_VPN) {
            rejection = Rejection.NO_SUCH_CALL;
        }
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @VpnNo int from = k.calls.next(mm);
        int moved = Math.min(k.calls.len(mm), k.calls.size(mm));
        int n = batchLength(mm, from, Ids.vpn(k.calls.va(mm) + moved - 1), /* write= */ true);
        if (n < 2) {
            return ResultCode.rejected(Rejection.NOT_LARGE);
        }
        @VpnNo int to = Ids.vpn(k.calls.to(mm) + from - k.calls.va(mm));
        long pte = k.mms.tables().getAndClearAll(mm, from, n);
        k.mms.tables().setAll(mm, to, pte, n);
        for (int i = 0; i < n; i++) {
            k.mms.displacePin(mm, Ids.vpn(from + i));
            k.arch.movePte(mm, Ids.vpn(from + i), Ids.vpn(to + i), PteCodec.advance(pte, i));
        }
        mremap.proceed(mm, from + n);
        return ResultCode.OK;
    }

    // ---- protect

    /** {@code change_present_ptes}: stops at the first page that needs tag initialisation. */
    public long protect(int mm) {
        Rejection rejection = mprotect.canChangePte(mm);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @VpnNo int va = k.calls.va(mm);
        byte vma = k.mms.vma(mm, va);
        int n = batchLength(mm, va, k.calls.last(mm), /* write= */ true);
        long target = n == 0 ? PteCodec.NONE : mprotect.changed(k.mms.pte(mm, va), vma);
        int ready = 0;
        while (ready < n && !mprotect.needsTagInit(PteCodec.advance(target, ready))) {
            ready++;
        }
        if (ready < 2) {
            return ResultCode.rejected(Rejection.NOT_LARGE);
        }
        long pte = k.mms.tables().modifyProtStart(mm, va, ready);
        for (int i = 0; i < ready; ) {
            i += install(mm, Ids.vpn(va + i), PteCodec.advance(pte, i), vma, ready - i);
        }
        mprotect.proceed(mm, va + ready, k.calls.last(mm));
        return ResultCode.OK;
    }

    /** {@code commit_anon_folio_batch}: installs the leading PTEs with equal write permission. Returns their number. */
    private int install(int mm, @VpnNo int va, long was, byte vma, int most) {
        long pte = k.mapping.withStorageCheck(mprotect.changed(was, vma));
        int n = 0;
        while (n < most
                && k.mapping.withStorageCheck(mprotect.changed(PteCodec.advance(was, n), vma))
                        == PteCodec.advance(pte, n)) {
            k.mapping.syncTags(mm, Ids.vpn(va + n), PteCodec.advance(pte, n));
            n++;
        }
        k.mms.tables().modifyProtCommit(mm, va, was, pte, n);
        return n;
    }

    // ---- free and discard

    /** The size in pages of the large folio fully mapped from {@code va}, by PTEs or a PMD; otherwise 0. */
    public int wholeFolioPages(int mm, @VpnNo int va, boolean write) {
        if (k.mms.leaf(mm, va)) {
            boolean first = k.mms.leafStart(va) == va;
            return first && PteCodec.isPresent(k.mms.pte(mm, va)) ? k.mms.pages(mm, va) : 0;
        }
        int n = batchLength(mm, va, k.mms.lastVa(), write);
        return n > 1 && n == k.frames.pages(PteCodec.pfn(k.mms.pte(mm, va))) ? n : 0;
    }

    /** {@code madvise_free_pte_range}, for a whole large folio, and {@code madvise_free_huge_pmd}. */
    public long free(int mm, @VpnNo int va) {
        Rejection rejection = k.guards.canBeginPrivateFault(mm, va);
        if (rejection == null) {
            rejection = k.guards.notMlocked(mm, va, 1);
        }
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        int n = wholeFolioPages(mm, va, /* write= */ false);
        if (n == 0) {
            return ResultCode.rejected(Rejection.NOT_LARGE);
        }
        @PfnNo int pfn = PteCodec.pfn(k.mms.pte(mm, va));
        boolean cached = k.frames.cached(pfn);
        boolean needsLock = cached || k.frames.dirty(pfn);
        boolean stays = cached && !k.release.canFreeSwap(pfn);
        boolean mayGo = k.frames.folioMapcount(pfn) == n || lazyFree.sparesOtherProcesses(mm, pfn);
        if (mayGo && !stays && !(needsLock && k.frames.locked(pfn))) {
            if (cached) {
                k.release.deleteFromSwapCache(pfn);
            }
            k.frames.setDirty(pfn, false);
            k.frames.setLazyFree(pfn, true);
            if (k.mms.leaf(mm, va)) {
                k.pmd.clearYoungDirty(mm, va);
            } else {
                k.mms.tables().clearYoungDirtyAll(mm, va, n, PageTables.YOUNG | PageTables.DIRTY);
            }
        }
        return ResultCode.OK;
    }

    /**
     * {@code folio_unmap_pte_batch} and {@code unmap_huge_pmd_locked}, for a folio without {@code PG_swapbacked}.
     *
     * @param busy whether there is a transient extra reference
     */
    public long discard(int mm, @VpnNo int va, boolean busy) {
        Rejection rejection = lazyFree.canDiscard(mm, va);
        int n = rejection == null ? wholeFolioPages(mm, va, /* write= */ true) : 0;
        if (n == 0) {
            return ResultCode.rejected(rejection == null ? Rejection.NOT_LARGE : rejection);
        }
        @PfnNo int pfn = PteCodec.pfn(k.mms.pte(mm, va));
        int dirtyPtes = 0;
        for (int i = 0; i < n; i++) {
            // One read decides both, since another CPU may dirty the PTE between two.
            long word = k.mms.word(mm, Ids.vpn(va + i));
            k.release.keepDirty(word, pfn);
            dirtyPtes += PteCodec.isDirty(word) ? 1 : 0;
        }
        boolean held = busy || k.frames.refcount(pfn) != k.pmd.mappings(pfn);
        if (held || k.frames.dirty(pfn)) {
            if (!k.mms.leaf(mm, va) && dirtyPtes > 0 && dirtyPtes < n) {
                // Linux clears the batch before it looks, and restores it from the merged bits.
                k.mms.tables().setAll(mm, va, k.mms.tables().getAndClearAll(mm, va, n), n);
            }
            k.frames.setLazyFree(pfn, false);
            return ResultCode.failed(Errno.EBUSY);
        }
        if (k.mms.leaf(mm, va)) {
            k.pmd.splitPmd(mm, va);
        }
        long cleared = k.mms.tables().getAndClearAll(mm, va, n);
        if (PteCodec.isDirty(cleared)) {
            k.mms.tables().setAll(mm, va, cleared, n);
            return lazyFree.keepRedirtied(pfn);
        }
        for (int i = 0; i < n; i++) {
            k.frames.removeRmap(Ids.pfn(pfn + i));
            k.release.put(pfn);
        }
        return ResultCode.OK;
    }
}
