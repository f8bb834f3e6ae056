package dev.pagetwin.impl.path.swap;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.SwapDeviceState;
import dev.pagetwin.spec.id.VpnNo;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * {@code unuse_pte}: swapoff replaces one swap entry with a PTE for the page. An earlier step has read the page into
 * the swap cache.
 */
public class Unuse extends KernelPath {
    public Unuse(Core k) {
        super(k);
    }

    public long unuse(int mm, @VpnNo int va) {
        Rejection rejection = guard(mm, va);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @SlotNo int slot = k.swap.slot(k.mms.pte(mm, va));
        unusePte(mm, va, slot, k.swap.cachedAt(slot));
        return ResultCode.OK;
    }

    private @Nullable Rejection guard(int mm, @VpnNo int va) {
        if (!k.swap.anyDeviceIs(SwapDeviceState.IN_SWAPOFF)) {
            return Rejection.NO_SWAPOFF_RUNNING;
        }
        if (!k.mms.alive(mm)) {
            return Rejection.NO_SUCH_MM;
        }
        if (k.calls.writeLocked(mm)) {
            return Rejection.MMAP_LOCKED;
        }
        long pte = k.mms.pte(mm, va);
        if (!PteCodec.isSwap(pte)) {
            return Rejection.NOT_SWAPPED;
        }
        if (k.swap.deviceStateOf(k.swap.slot(pte)) != SwapDeviceState.IN_SWAPOFF) {
            return Rejection.NO_SWAPOFF_RUNNING;
        }
        @PfnNo int pfn = k.swap.cachedAt(k.swap.slot(pte));
        return pfn == Ids.NO_PFN ? Rejection.NOT_CACHED : folioGuard(mm, va, pfn);
    }

    private @Nullable Rejection folioGuard(int mm, @VpnNo int va, @PfnNo int pfn) {
        if (k.frames.locked(pfn)) {
            return Rejection.FOLIO_LOCKED;
        }
        if (k.frames.writeback(pfn)) {
            return Rejection.UNDER_WRITEBACK;
        }
        // Another thread may still be initialising the tags to which the new PTE would give access.
        long newPte = k.mapping.swapInPte(mm, va, pfn);
        return k.mapping.waitsForTags(newPte) ? Rejection.TAGS_LOCKED : null;
    }

    /** Restores the tags and maps the page. {@code swap_free} comes last, because it may free the saved tags. */
    protected void unusePte(int mm, @VpnNo int va, @SlotNo int slot, @PfnNo int pfn) {
        k.frames.get(pfn);
        boolean exclusive = PteCodec.swapExclusive(k.mms.pte(mm, va));
        long newPte = k.mapping.swapInPte(mm, va, pfn);
        // Some architectures restore the tags in the first of these hooks, and others in the second.
        restore(newPte, slot, pfn);
        k.arch.restoreOne(mm, va, newPte, slot, pfn);
        k.mapping.restoreExclusiveFlag(pfn, exclusive);
        k.mapping.map(mm, va, newPte);
        swapFree(slot);
    }

    /**
     * Calls the hook {@code arch_swap_restore}, which restores the saved tags of the page's folio.
     *
     * @param pte the PTE that is about to map the page. Passed only for the use of subclasses
     */
    protected void restore(long pte, @SlotNo int slot, @PfnNo int pfn) {
        k.mapping.swapRestore(slot, pfn);
    }

    protected void swapFree(@SlotNo int slot) {
        k.release.swapFree(slot);
    }
}
