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
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;
import dev.pagetwin.spec.id.ZapReason;

/**
 * The fork system call ({@code dup_mmap} and {@code copy_pte_range}). The step {@link #fork} creates the child and
 * copies the VMAs at once. Each {@link #copyPte} then copies one non-empty PTE or PMD.
 */
public class Fork extends KernelPath {
    public Fork(Core k) {
        super(k);
    }

    public long fork(int mm, int child) {
        Rejection rejection = k.guards.canBeginCall(mm);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        if (k.mms.alive(child)) {
            return ResultCode.rejected(Rejection.MM_EXISTS);
        }
        k.mms.create(child);
        k.arch.initNewContext(child);
        k.mms.copyVmas(mm, child);
        if (k.rmap != null) {
            k.rmap.forkBegun(mm, child);
        }
        proceed(mm, child, /* from= */ 0);
        return ResultCode.OK;
    }

    /** Records the next PTE to copy, at {@code from} or later, or ends the fork if there is none. */
    public void proceed(int mm, int child, int from) {
        @VpnNo int next = k.mms.firstPopulated(mm, from, k.mms.lastVa());
        while (next != Ids.NO_VPN && !copiesPtesAt(mm, next)) {
            next = k.mms.firstPopulated(mm, next + 1, k.mms.lastVa());
        }
        if (next == Ids.NO_VPN) {
            k.calls.end(mm);
            if (k.rmap != null) {
                k.rmap.forkEnded(mm, child);
            }
        } else {
            k.calls.recordFork(mm, child, next);
        }
    }

    /** {@code vma_needs_copy}: whether fork copies the PTEs of the VMA at this address. */
    protected boolean copiesPtesAt(int mm, @VpnNo int va) {
        return VmaFlags.copied(k.mms.vma(mm, va));
    }

    /**
     * Copies the next PTE or PMD.
     *
     * @param dupFails whether {@code swap_duplicate} fails; fork then fails with ENOMEM and tears down the child
     */
    public long copyPte(int mm, boolean dupFails) {
        Rejection rejection = k.guards.requireCall(mm, CallKind.FORKING);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @VpnNo int va = k.calls.va(mm);
        int child = k.calls.child(mm);
        long pte = k.mms.pte(mm, va);
        boolean swapped = PteCodec.isSwap(pte);
        // dupFails makes sense only for a swap entry, since no other PTE needs swap_duplicate.
        if (dupFails && !swapped) {
            return ResultCode.rejected(Rejection.CANNOT_FAIL);
        }
        if (k.mms.isPmdMapped(mm, va)) {
            copyPmd(mm, child, va);
            return ResultCode.OK;
        }
        // A pinned page cannot be shared, so the step ForkCopy must run instead of this step.
        if (PteCodec.isPresent(pte) && childNeedsOwnPage(PteCodec.pfn(pte))) {
            return ResultCode.rejected(Rejection.PINNED);
        }
        if (swapped) {
            if (dupFails) {
                return abort(mm, child);
            }
            swapDuplicate(k.swap.slot(pte));
            copySwap(mm, child, va, pte);
        } else if (PteCodec.isPresent(pte)) {
            copyPresent(mm, child, va, pte, PteCodec.pfn(pte));
        } else if (PteCodec.isMigration(pte)) {
            copyMigration(mm, child, va, pte);
        } else if (PteCodec.isZero(pte)) {
            copyZero(mm, child, va, pte);
        }
        proceed(mm, child, va + 1);
        return ResultCode.OK;
    }

    private void copyPmd(int mm, int child, @VpnNo int va) {
        int pages = k.mms.pages(mm, va);
        if (k.pmd.copy(mm, child, va)) {
            proceed(mm, child, va + pages);
        } else {
            // The THP is pinned, so its PMD was only split. Go on at the same address, and copy the PTEs one by one.
            proceed(mm, child, va);
        }
    }

    /**
     * {@code page_needs_cow_for_dma}: whether the child needs its own copy of the page, because the page is exclusive
     * and pinned.
     */
    protected boolean childNeedsOwnPage(@PfnNo int pfn) {
        return k.mapping.isExclusiveAndPinned(pfn);
    }

    protected long abort(int mm, int child) {
        k.calls.end(mm);
        k.zap.begin(child, Ids.vpn(0), k.mms.lastVa(), ZapReason.EXIT);
        return ResultCode.failed(Errno.ENOMEM);
    }

    /** {@code swap_duplicate} for the child. */
    protected void swapDuplicate(@SlotNo int slot) {
        k.swap.duplicate(slot);
    }

    protected void copySwap(int mm, int child, @VpnNo int va, long pte) {
        long shared = PteCodec.swapShared(pte);
        setParentPte(mm, va, shared);
        k.mms.setPte(child, va, shared);
        k.arch.copyPte(mm, child, va, shared);
    }

    protected void setParentPte(int mm, @VpnNo int va, long shared) {
        k.mms.setPte(mm, va, shared);
    }

    /** Shares the page copy-on-write: write-protects both PTEs and clears {@code PageAnonExclusive}. */
    protected void copyPresent(int mm, int child, @VpnNo int va, long pte, @PfnNo int pfn) {
        long shared = wrprotect(pte);
        k.frames.get(pfn);
        clearExclusive(pfn);
        if (shared != pte) {
            k.mms.tables().wrprotectAll(mm, va, /* count= */ 1);
        }
        long childPte = PteCodec.mkYoung(PteCodec.withContOf(shared, pte));
        k.mapping.map(child, va, childPte);
        k.arch.copyPte(mm, child, va, childPte);
    }

    public void clearExclusive(@PfnNo int pfn) {
        k.frames.setAnonExclusive(pfn, false);
    }

    protected void copyMigration(int mm, int child, @VpnNo int va, long pte) {
        long shared = PteCodec.migrationShared(pte);
        k.mms.setPte(mm, va, shared);
        k.mms.setPte(child, va, shared);
        k.arch.copyPte(mm, child, va, shared);
    }

    /** Copies a zero page PTE, which holds no reference. */
    protected void copyZero(int mm, int child, @VpnNo int va, long pte) {
        k.mms.setPte(child, va, pte);
        k.arch.copyPte(mm, child, va, pte);
    }

    protected long wrprotect(long pte) {
        return PteCodec.wrprotect(pte);
    }
}
