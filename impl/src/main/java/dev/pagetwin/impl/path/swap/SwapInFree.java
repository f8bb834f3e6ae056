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
 * The end of {@code do_swap_page} when it frees the slot before it installs the PTE. This takes two steps,
 * {@link #slot} and {@link #setPte}, so that another thread can reuse the slot in between.
 */
public class SwapInFree extends KernelPath {
    private final SwapIn swapIn;

    public SwapInFree(Core k, SwapIn swapIn) {
        super(k);
        this.swapIn = swapIn;
    }

    /**
     * Restores the tags, frees the slot and removes the page from the swap cache ({@code arch_swap_restore},
     * {@code swap_free}, {@code folio_free_swap}).
     */
    public long slot(int mm) {
        Rejection rejection = slotGuard(mm);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @VpnNo int va = k.calls.va(mm);
        @SlotNo int slot = k.calls.slot(mm);
        @PfnNo int pfn = k.calls.page(mm);
        swapIn.restore(slot, pfn, /* bypass= */ false);
        k.arch.restoreOne(mm, va, k.mapping.swappedIn(mm, va, pfn), slot, pfn);
        k.release.swapFree(slot);
        k.release.freeSwap(pfn);
        // Hide the stale swap entry, which no other thread can reach, so that swap counts match the page tables.
        k.mms.setPte(mm, va, PteCodec.NONE);
        k.calls.install(mm, va, slot, pfn);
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
        return k.mms.pte(mm, k.calls.va(mm)) == k.swap.entry(slot, /* exclusive= */ true)
                ? null
                : Rejection.NOT_EXCLUSIVE;
    }

    /** {@code set_pte_at} over a swap entry whose slot may have been reused. */
    public long setPte(int mm) {
        return finishFault(mm, /* writable= */ false);
    }

    /**
     * Does the work of {@link #setPte}.
     *
     * @param writable whether an exclusive page gets a writable PTE
     */
    public long finishFault(int mm, boolean writable) {
        Rejection rejection = k.guards.inCall(mm, CallKind.INSTALLING);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @VpnNo int va = k.calls.va(mm);
        @SlotNo int slot = k.calls.slot(mm);
        @PfnNo int pfn = k.calls.page(mm);
        k.calls.end(mm);
        // Put back the stale swap entry that the first step hid, since the hooks see it in Linux.
        k.mms.setPte(mm, va, k.swap.entry(slot, /* exclusive= */ true));
        k.mapping.prepareRemap(pfn, /* exclusive= */ true);
        swapIn.install(mm, va, slot, pfn, writable);
        return ResultCode.OK;
    }
}
