package dev.pagetwin.impl.path.swap;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * {@code MADV_FREE}, with which a process gives up the content of its pages. {@link #mark} makes a page clean and
 * lazyfree. Reclaim may later {@link #discard} it without writing it to swap, unless a store has dirtied it again.
 */
public class LazyFree extends KernelPath {
    public LazyFree(Core k) {
        super(k);
    }

    // ---- mark

    /**
     * {@code madvise_free_pte_range}, for one address. A swap entry there is freed at once, and a present page is made
     * lazyfree. If the page cannot be marked, the step still succeeds, without any effect.
     */
    public long mark(int mm, @VpnNo int va) {
        Rejection rejection = k.guards.canBeginPrivateFault(mm, va);
        if (rejection == null) {
            rejection = k.guards.requireNoMlock(mm, va, /* len= */ 1);
        }
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        if (k.mms.isPmdMapped(mm, va)) {
            return ResultCode.rejected(Rejection.PMD_MAPPED);
        }
        long pte = k.mms.pte(mm, va);
        if (PteCodec.isSwap(pte)) {
            k.arch.zapPte(mm, va, pte);
            k.mms.setPte(mm, va, PteCodec.NONE);
            freeSwapAndCache(k.swap.slot(pte));
        } else if (PteCodec.isPresent(pte) && canMark(mm, PteCodec.pfn(pte))) {
            markPage(mm, va, PteCodec.pfn(pte));
        }
        return ResultCode.OK;
    }

    /** {@code free_swap_and_cache}, after the swap entry was cleared. */
    protected void freeSwapAndCache(@SlotNo int slot) {
        k.zap.freeSwapAndCache(slot);
    }

    private boolean canMark(int mm, @PfnNo int pfn) {
        if (k.frames.large(pfn) || isKsm(pfn)) {
            return false;
        }
        boolean isSafeForOthers = mappedOnce(pfn) || sparesOtherProcesses(mm, pfn);
        if (!isSafeForOthers) {
            return false;
        }
        if (k.frames.inSwapCache(pfn)) {
            // The page must leave the swap cache. So it must be unlocked and idle, and no swap entry may need its slot.
            return k.release.canFreeSwap(pfn);
        }
        // To clear the dirty flag, Linux must lock the page. If another thread holds the lock, Linux skips the page.
        return !(k.frames.dirty(pfn) && k.frames.locked(pfn));
    }

    /** {@code PageKsm}. A KSM page must keep its content, since KSM may map it into another process at any time. */
    protected boolean isKsm(@PfnNo int pfn) {
        return k.frames.ksm(pfn);
    }

    /** Whether only one PTE maps the page, so that no other process can need its content. */
    protected boolean mappedOnce(@PfnNo int pfn) {
        return k.frames.mapcount(pfn) == 1;
    }

    /**
     * Whether {@code mm} may mark a folio lazyfree although other processes map it too. For example, parent and child
     * share a page after fork, and the child gives it up. If the parent's PTE is dirty, its data is safe, because
     * {@link #discard} leaves a dirty PTE in place. A clean PTE in the parent forbids a new mark.
     *
     * <p>The folio itself must also be clean, unlocked and outside the swap cache.
     */
    public boolean sparesOtherProcesses(int mm, @PfnNo int pfn) {
        if (k.frames.dirty(pfn) || k.frames.inSwapCache(pfn) || k.frames.locked(pfn)) {
            return false;
        }
        if (k.frames.lazyFree(pfn)) {
            // Marking the folio again adds no risk.
            return true;
        }
        for (int other = 0; other < k.geometry.mms(); other++) {
            if (other != mm && k.mms.alive(other) && mapsWithCleanPte(other, k.frames.head(pfn))) {
                return false;
            }
        }
        return true;
    }

    private boolean mapsWithCleanPte(int mm, @PfnNo int head) {
        @VpnNo int va = k.mms.firstWithPage(mm, /* first= */ 0, k.mms.lastVa());
        while (va != Ids.NO_VPN) {
            long pte = k.mms.pte(mm, va);
            if (PteCodec.isPresent(pte) && !PteCodec.isDirty(pte) && k.frames.head(PteCodec.pfn(pte)) == head) {
                return true;
            }
            va = k.mms.firstWithPage(mm, va + 1, k.mms.lastVa());
        }
        return false;
    }

    /**
     * Makes the page lazyfree, and takes it out of the swap cache. Cleans both the page and its PTE, so that a later
     * store shows as a dirty bit.
     */
    private void markPage(int mm, @VpnNo int va, @PfnNo int pfn) {
        if (k.frames.inSwapCache(pfn)) {
            k.release.deleteFromSwapCache(pfn);
        }
        k.frames.setDirty(pfn, false);
        k.frames.setLazyFree(pfn, true);
        long cleared = k.mms.clearPte(mm, va);
        k.mms.setPte(mm, va, PteCodec.clean(cleared));
    }

    // ---- discard

    /**
     * {@code try_to_unmap_one} for a lazyfree page: clears the PTE, and leaves no swap entry. Fails with EBUSY if the
     * page is dirty or has an extra reference. The page then stays mapped, and is no longer lazyfree.
     *
     * @param busy whether to act as if another thread held a brief extra reference to the folio
     */
    public long discard(int mm, @VpnNo int va, boolean busy) {
        Rejection rejection = canDiscard(mm, va);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        if (k.mms.isPmdMapped(mm, va)) {
            return ResultCode.rejected(Rejection.PMD_MAPPED);
        }
        long pte = k.mms.pte(mm, va);
        @PfnNo int pfn = PteCodec.pfn(pte);
        // If the PTE is dirty, mark the folio dirty, so that isRedirtied sees it.
        k.release.keepDirty(pte, pfn);
        if (hasExtraReference(pfn, busy) || isRedirtied(pfn)) {
            return keepMapped(mm, va, pfn);
        }
        long cleared = k.mms.clearPte(mm, va);
        // The model can simulate another CPU that stores to the page just before the PTE is cleared.
        boolean hasRacingStore = PteCodec.isDirty(cleared) && !PteCodec.isDirty(pte);
        if (hasRacingStore) {
            k.mms.setPte(mm, va, cleared);
            return keepRedirtied(pfn);
        }
        k.frames.removeRmap(pfn);
        k.release.put(pfn);
        return ResultCode.OK;
    }

    private long keepMapped(int mm, @VpnNo int va, @PfnNo int pfn) {
        if (k.frames.large(pfn)) {
            // Linux clears the PTE before it decides to give up, and then restores it. That is visible only in a large
            // folio, where it breaks up a contpte block.
            long cleared = k.mms.clearPte(mm, va);
            k.mms.setPte(mm, va, cleared);
        }
        k.frames.setLazyFree(pfn, false);
        return ResultCode.failed(Errno.EBUSY);
    }

    public long keepRedirtied(@PfnNo int pfn) {
        k.frames.setDirty(pfn, true);
        k.frames.setLazyFree(pfn, false);
        return ResultCode.failed(Errno.EBUSY);
    }

    public @Nullable Rejection canDiscard(int mm, @VpnNo int va) {
        Rejection rejection = k.guards.canUnmapPteOrPmd(mm, va);
        if (rejection != null) {
            return rejection;
        }
        @PfnNo int pfn = PteCodec.pfn(k.mms.pte(mm, va));
        if (k.frames.locked(pfn)) {
            return Rejection.FOLIO_LOCKED;
        }
        boolean marked = k.frames.lazyFree(pfn);
        return marked ? k.guards.requireNoMlock(mm, va, /* len= */ 1) : Rejection.NOT_LAZY_FREE;
    }

    protected boolean hasExtraReference(@PfnNo int pfn, boolean busy) {
        return busy || k.frames.refcount(pfn) != k.pmd.mappingReferences(pfn);
    }

    /** Whether a data or tag store dirtied the page after {@code MADV_FREE}. */
    protected boolean isRedirtied(@PfnNo int pfn) {
        return k.frames.dirty(pfn);
    }
}
