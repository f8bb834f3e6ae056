package dev.pagetwin.impl.path.swap;

import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.CallKind;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The end of {@code do_swap_page}, in the case where the fault frees the swap slot before it installs the PTE. Linux
 * does that when swap is over half full, for example.
 *
 * <p>The work is split into two atomic steps, so that the checker can let another thread reuse the slot in between:
 * {@link #slot} frees the slot, and {@link #setPte} installs the PTE.
 */
public class SwapInFree extends KernelPath {
    private final SwapIn swapIn;

    public SwapInFree(Core k, SwapIn swapIn) {
        super(k);
        this.swapIn = swapIn;
    }

    /**
     * The first step: restores the tags, frees the slot and removes the page from the swap cache
     * ({@code arch_swap_restore}, {@code swap_free}, {@code folio_free_swap}).
     */
    public long slot(int mm) {
        Rejection rejection = slotGuard(mm);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @VpnNo int va = k.calls.va(mm);
        @SlotNo int slot = k.calls.slot(mm);
        @PfnNo int pfn = k.calls.page(mm);
        // Some architectures restore the tags in the first of these hooks, and others in the second.
        swapIn.restore(slot, pfn, /* bypass= */ false);
        long newPte = k.mapping.swapInPte(mm, va, pfn);
        k.arch.restoreOne(mm, va, newPte, slot, pfn);
        k.release.swapFree(slot);
        k.release.freeSwap(pfn);
        // Linux leaves the stale swap entry in place, where the page table lock hides it from other threads. The model
        // clears it until the second step, because the checker compares each swap count with the entries that it finds.
        k.mms.setPte(mm, va, PteCodec.NONE);
        k.calls.recordPteInstall(mm, va, slot, pfn);
        return ResultCode.OK;
    }

    private @Nullable Rejection slotGuard(int mm) {
        Rejection rejection = swapIn.canMap(mm);
        if (rejection != null) {
            return rejection;
        }
        @SlotNo int slot = k.calls.slot(mm);
        @PfnNo int pfn = k.calls.page(mm);
        if (k.frames.slot(pfn) != slot) {
            return Rejection.NOT_CACHED;
        }
        if (k.frames.order(pfn) > 0) {
            return Rejection.LARGE;
        }
        if (k.frames.writeback(pfn)) {
            return Rejection.UNDER_WRITEBACK;
        }
        long pte = k.mms.pte(mm, k.calls.va(mm));
        long exclusiveSwapEntry = k.swap.entry(slot, /* exclusive= */ true);
        return pte == exclusiveSwapEntry ? null : Rejection.NOT_EXCLUSIVE;
    }

    /** The second step: installs the PTE, without write access, and ends the fault ({@code set_pte_at}). */
    public long setPte(int mm) {
        return finishFault(mm, /* writable= */ false);
    }

    /** @param writable whether the PTE gets write access, if the VMA permits that */
    public long finishFault(int mm, boolean writable) {
        Rejection rejection = k.guards.requireCall(mm, CallKind.INSTALLING);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @VpnNo int va = k.calls.va(mm);
        @SlotNo int slot = k.calls.slot(mm);
        @PfnNo int pfn = k.calls.page(mm);
        k.calls.end(mm);
        // Put back the stale swap entry that the first step cleared, so that the hooks find the same old PTE as in
        // Linux.
        k.mms.setPte(mm, va, k.swap.entry(slot, /* exclusive= */ true));
        k.mapping.restoreExclusiveFlag(pfn, /* exclusive= */ true);
        swapIn.install(mm, va, slot, pfn, writable);
        return ResultCode.OK;
    }
}
