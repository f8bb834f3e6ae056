package dev.pagetwin.impl.path.large;

import static dev.pagetwin.impl.path.large.PteBatches.MIN_BATCH;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.CallKind;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.fork.Fork;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.impl.path.vma.Mprotect;
import dev.pagetwin.impl.path.vma.Mremap;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.VpnNo;

/**
 * PTE batching for large folios ({@code folio_pte_batch}). Each step here advances a fork, zap, mremap or mprotect by a
 * whole batch, where the ordinary path takes one step for each PTE.
 *
 * <p>If there is no batch at the call's address, the step is rejected with {@code NOT_LARGE}.
 */
public class Batch extends KernelPath {
    private final PteBatches batches;
    private final LargeLazyFree largeLazyFree;

    private final Fork fork;
    private final Mremap mremap;
    private final Mprotect mprotect;

    public Batch(Core k) {
        super(k);
        batches = new PteBatches(k);
        largeLazyFree = new LargeLazyFree(k);
        fork = new Fork(k);
        mremap = new Mremap(k);
        mprotect = new Mprotect(k);
    }

    // ---- fork

    /**
     * {@code copy_present_ptes}: shares a batch with the child, copy-on-write. The batch ends before the first
     * exclusive page of a pinned folio, and where the dirty bit changes.
     */
    public long fork(int mm) {
        Rejection rejection = k.guards.requireCall(mm, CallKind.FORKING);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @VpnNo int va = k.calls.va(mm);
        int child = k.calls.child(mm);
        long pte = k.mms.pte(mm, va);
        boolean isPresentPte = !k.mms.isPmdMapped(mm, va) && PteCodec.isPresent(pte);
        // Fork cannot share a pinned page, and must copy it.
        if (isPresentPte && k.mapping.isExclusiveAndPinned(PteCodec.pfn(pte))) {
            return ResultCode.rejected(Rejection.PINNED);
        }
        int length = countShareable(mm, va, pte);
        if (length < MIN_BATCH) {
            return ResultCode.rejected(Rejection.NOT_LARGE);
        }
        long childPte = PteCodec.mkYoung(PteCodec.withContOf(PteCodec.wrprotect(pte), pte));
        for (int i = 0; i < length; i++) {
            // Each of the child's PTEs holds a reference to the folio.
            k.frames.get(PteCodec.pfn(pte));
            fork.clearExclusive(Ids.pfn(PteCodec.pfn(pte) + i));
        }
        if (hasWritablePte(mm, va, length)) {
            k.mms.tables().wrprotectAll(mm, va, length);
        }
        k.mapping.mapPages(child, va, childPte, length);
        for (int i = 0; i < length; i++) {
            k.arch.copyPte(mm, child, Ids.vpn(va + i), PteCodec.advance(childPte, i));
        }
        fork.proceed(mm, child, va + length);
        return ResultCode.OK;
    }

    private int countShareable(int mm, @VpnNo int va, long pte) {
        int fullLength = batches.batchLength(mm, va, k.mms.lastVa(), /* compareWriteBit= */ false);
        int equallyDirtyLength = countEquallyDirty(mm, va, pte, fullLength);
        int length = 0;
        while (length < equallyDirtyLength && !k.mapping.isExclusiveAndPinned(Ids.pfn(PteCodec.pfn(pte) + length))) {
            length++;
        }
        return length;
    }

    /**
     * Reading one PTE of a contpte block gives the dirty bit of the whole block, so the loop skips the rest of a block.
     */
    private int countEquallyDirty(int mm, @VpnNo int va, long first, int count) {
        if (count == 0) {
            return 0;
        }
        int length = k.mms.tables().batchHint(mm, va);
        while (length < count && hasSameDirtyBit(k.mms.pte(mm, Ids.vpn(va + length)), first)) {
            length += k.mms.tables().batchHint(mm, Ids.vpn(va + length));
        }
        return Math.min(length, count);
    }

    private boolean hasWritablePte(int mm, @VpnNo int va, int count) {
        for (int i = 0; i < count; i++) {
            if (PteCodec.prot(k.mms.rawPte(mm, Ids.vpn(va + i))).writable()) {
                return true;
            }
        }
        return false;
    }

    /**
     * Whether two PTEs have the same dirty bit ({@code FPB_RESPECT_DIRTY}). In a fork all PTEs of a batch must agree in
     * this bit, because the child's PTEs are all derived from the first PTE.
     */
    protected boolean hasSameDirtyBit(long pte, long first) {
        return PteCodec.isDirty(pte) == PteCodec.isDirty(first);
    }

    // ---- zap

    /**
     * {@code zap_present_folio_ptes}: clears the next batch of the range that is being zapped, and releases its pages.
     */
    public long zap(int mm) {
        Rejection rejection = k.guards.requireCall(mm, CallKind.ZAPPING);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @VpnNo int va = k.mms.firstPopulated(mm, k.calls.va(mm), k.calls.last(mm));
        int length = batches.batchLength(mm, va, k.calls.last(mm), /* compareWriteBit= */ false);
        if (length < MIN_BATCH) {
            return ResultCode.rejected(Rejection.NOT_LARGE);
        }
        long first = k.mms.pte(mm, va);
        for (int i = 0; i < length; i++) {
            k.arch.zapPte(mm, Ids.vpn(va + i), PteCodec.advance(first, i));
            k.mms.pins().markUnmapped(mm, Ids.vpn(va + i));
        }
        // The result is the first PTE, with the young and dirty bits of the whole batch.
        long pte = k.mms.tables().getAndClearAll(mm, va, length);
        for (int i = 0; i < length; i++) {
            long pagePte = PteCodec.advance(pte, i);
            k.zap.zapPresent(pagePte, PteCodec.pfn(pagePte));
        }
        k.zap.finishIfDone(mm);
        return ResultCode.OK;
    }

    // ---- move

    /** {@code move_ptes}: moves the next batch of an mremap to its destination. */
    public long move(int mm) {
        Rejection rejection = k.guards.requireCall(mm, CallKind.MOVING);
        if (rejection == null && k.calls.mremapNext(mm) == Ids.NO_VPN) {
            // The mremap is still emptying its destination.
            rejection = Rejection.NO_SUCH_CALL;
        }
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @VpnNo int oldStart = k.calls.va(mm);
        @VpnNo int newStart = k.calls.mremapDestination(mm);
        int oldLength = k.calls.mremapOldLength(mm);
        int newLength = k.calls.mremapNewLength(mm);
        @VpnNo int from = k.calls.mremapNext(mm);
        @VpnNo int lastToMove = Ids.vpn(oldStart + Math.min(oldLength, newLength) - 1);
        int length = batches.batchLength(mm, from, lastToMove, /* compareWriteBit= */ true);
        if (length < MIN_BATCH) {
            return ResultCode.rejected(Rejection.NOT_LARGE);
        }
        @VpnNo int to = Ids.vpn(newStart + from - oldStart);
        long pte = k.mms.tables().getAndClearAll(mm, from, length);
        k.mms.tables().setAll(mm, to, pte, length);
        for (int i = 0; i < length; i++) {
            k.mms.pins().markUnmapped(mm, Ids.vpn(from + i));
            k.arch.movePte(mm, Ids.vpn(from + i), Ids.vpn(to + i), PteCodec.advance(pte, i));
        }
        mremap.proceed(mm, from + length);
        return ResultCode.OK;
    }

    // ---- protect

    /**
     * {@code change_present_ptes}: gives the next batch of an mprotect the VMA's protection. Stops before the first
     * page whose tags must be initialised.
     */
    public long protect(int mm) {
        Rejection rejection = mprotect.canChangePte(mm);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @VpnNo int va = k.calls.va(mm);
        byte vma = k.mms.vma(mm, va);
        int length = countReadyToChange(mm, va, vma);
        if (length < MIN_BATCH) {
            return ResultCode.rejected(Rejection.NOT_LARGE);
        }
        // modify_prot_start_ptes takes the old PTEs out, and returns the first with the young and dirty bits of all.
        long pte = k.mms.tables().modifyProtStart(mm, va, length);
        // Only exclusive pages may become writable, so the new PTEs can differ. Install one run of like PTEs at a time.
        int installed = 0;
        while (installed < length) {
            long oldPte = PteCodec.advance(pte, installed);
            installed += commitPtes(mm, Ids.vpn(va + installed), oldPte, vma, length - installed);
        }
        mprotect.proceed(mm, va + length, k.calls.last(mm));
        return ResultCode.OK;
    }

    private int countReadyToChange(int mm, @VpnNo int va, byte vma) {
        int length = batches.batchLength(mm, va, k.calls.last(mm), /* compareWriteBit= */ true);
        if (length == 0) {
            return 0;
        }
        long newFirstPte = mprotect.withVmaProtection(k.mms.pte(mm, va), vma);
        int readyPtes = 0;
        while (readyPtes < length && !mprotect.needsTagInit(PteCodec.advance(newFirstPte, readyPtes))) {
            readyPtes++;
        }
        return readyPtes;
    }

    /**
     * {@code commit_anon_folio_batch}: installs at most {@code limit} new PTEs that differ only in their PFN. Returns
     * their number.
     */
    private int commitPtes(int mm, @VpnNo int va, long oldPte, byte vma, int limit) {
        long pte = withNewProtection(oldPte, vma);
        int length = 0;
        while (length < limit
                && withNewProtection(PteCodec.advance(oldPte, length), vma) == PteCodec.advance(pte, length)) {
            k.mapping.syncTags(mm, Ids.vpn(va + length), PteCodec.advance(pte, length));
            length++;
        }
        k.mms.tables().modifyProtCommit(mm, va, oldPte, PteCodec.withContOf(pte, oldPte), length);
        return length;
    }

    /**
     * If the page needs tags and has no tag storage yet, the PTE is made inaccessible, so that the first access faults.
     */
    private long withNewProtection(long oldPte, byte vma) {
        return k.mapping.withStorageCheck(mprotect.withVmaProtection(oldPte, vma));
    }

    // ---- MADV_FREE

    /** {@code MADV_FREE} of the whole large folio that is mapped from {@code va}. */
    public long free(int mm, @VpnNo int va) {
        return largeLazyFree.free(mm, va);
    }

    /**
     * Reclaim discards a large folio after {@link #free}, instead of swapping it out.
     *
     * @param busy whether to act as if another thread held a brief extra reference to the folio
     */
    public long discard(int mm, @VpnNo int va, boolean busy) {
        return largeLazyFree.discard(mm, va, busy);
    }
}
