package dev.pagetwin.impl.path.vma;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.CallKind;
import dev.pagetwin.impl.mm.PinTable;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.impl.path.shared.Zapper;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;
import dev.pagetwin.spec.id.ZapReason;

/**
 * Clears the PTEs of a range for munmap, exit and {@code MADV_DONTNEED}, as {@code zap_pte_range} does. Each
 * {@link #zap} clears one PTE or PMD and releases its page or swap slot.
 */
public class Zap extends KernelPath implements Zapper {
    public Zap(Core k) {
        super(k);
    }

    @Override
    public void begin(int mm, @VpnNo int first, @VpnNo int last, ZapReason reason) {
        k.pmd.splitAcross(mm, first, last);
        // MADV_DONTNEED leaves the range mapped, whereas munmap and exit do not.
        if (reason != ZapReason.DONTNEED) {
            k.mms.removeVmas(mm, first, last - first + 1);
        }
        k.calls.recordZap(mm, first, last, reason);
        finishIfDone(mm);
    }

    @Override
    public long zap(int mm) {
        Rejection rejection = k.guards.requireCall(mm, CallKind.ZAPPING);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @VpnNo int va = k.mms.firstPopulated(mm, k.calls.va(mm), k.calls.last(mm));
        // No PTE is left if reclaim or a hole punch has cleared the last ones meanwhile.
        if (va != Ids.NO_VPN) {
            zapPteOrPmd(mm, va, k.calls.reason(mm));
        }
        finishIfDone(mm);
        return ResultCode.OK;
    }

    @Override
    public void zapPteOrPmd(int mm, @VpnNo int va, ZapReason reason) {
        if (k.mms.isPmdMapped(mm, va)) {
            k.pmd.zap(mm, va);
        } else {
            zapOnePte(mm, va, reason);
        }
    }

    @Override
    public void finishIfDone(int mm) {
        boolean hasPtesLeft = k.mms.firstPopulated(mm, k.calls.va(mm), k.calls.last(mm)) != Ids.NO_VPN;
        if (hasPtesLeft) {
            return;
        }
        if (k.calls.reason(mm) == ZapReason.EXIT) {
            unpinAll(mm);
            k.mms.remove(mm);
            k.arch.destroyContext(mm);
            if (k.rmap != null) {
                k.rmap.exited(mm);
            }
        }
        k.calls.end(mm);
    }

    /** Releases the process's pins, as closing its files on exit does. */
    protected void unpinAll(int mm) {
        PinTable pins = k.mms.pins();
        for (@VpnNo int va = pins.next(mm, /* from= */ 0); va != Ids.NO_VPN; va = pins.next(mm, va + 1)) {
            k.release.unpin(mm, va);
        }
    }

    protected void zapOnePte(int mm, @VpnNo int va, ZapReason reason) {
        k.arch.zapPte(mm, va, k.mms.pte(mm, va));
        long pte = clear(mm, va, reason);
        k.mms.pins().markUnmapped(mm, va);
        if (PteCodec.isPresent(pte)) {
            zapPresent(pte, PteCodec.pfn(pte));
        } else if (PteCodec.isSwap(pte)) {
            freeSwapAndCache(k.swap.slot(pte));
        } else if (PteCodec.isMigration(pte)) {
            zapMigration(PteCodec.migrationPfn(pte));
        }
    }

    /** Clears the PTE, and returns its old value ({@code ptep_get_and_clear_full}). */
    protected long clear(int mm, @VpnNo int va, ZapReason reason) {
        return k.mms.clearPte(mm, va);
    }

    @Override
    public void zapPresent(long pte, @PfnNo int pfn) {
        if (k.cache.holds(pfn)) {
            keepDirty(pte, pfn);
        }
        removeRmap(pfn);
        k.release.deferSplit(pfn);
        k.release.freeSwapIfUnmapped(pfn);
        k.release.put(pfn);
    }

    /** Passes the dirty bit on to a shmem folio, whose content outlives the PTE. */
    protected void keepDirty(long pte, @PfnNo int pfn) {
        k.release.keepDirty(pte, pfn);
    }

    protected void removeRmap(@PfnNo int pfn) {
        k.frames.removeRmap(pfn);
    }

    /** Does nothing: a migration entry holds no reference. */
    protected void zapMigration(@PfnNo int pfn) {}

    @Override
    public void freeSwapAndCache(@SlotNo int slot) {
        swapFree(slot);
        @PfnNo int cached = k.swap.cachedAt(slot);
        if (cached != Ids.NO_PFN) {
            k.release.freeSwapIfUnmapped(cached);
        }
    }

    protected void swapFree(@SlotNo int slot) {
        k.release.swapFree(slot);
    }
}
