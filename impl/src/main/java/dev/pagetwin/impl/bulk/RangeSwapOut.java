package dev.pagetwin.impl.bulk;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.KernelPaths;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.FailNth;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;

/**
 * Swaps out the pages of an address range, by the kernel steps that {@link Bulk#swapOut} lists.
 */
final class RangeSwapOut {
    private final KernelPaths steps;

    private final Core k;

    private int slotCursor;

    RangeSwapOut(KernelPaths steps, Core k) {
        this.steps = steps;
        this.k = k;
    }

    long swapOut(int mm, @VpnNo int va, int len, @SlotNo int firstSlot) {
        if (va + len > k.geometry.vas()) {
            return ResultCode.rejected(Rejection.OUT_OF_RANGE);
        }
        slotCursor = firstSlot;
        int last = va + len - 1;
        @VpnNo int at = k.mms.firstWithPage(mm, va, last);
        while (at != Ids.NO_VPN) {
            long pte = k.mms.pte(mm, at);
            if (PteCodec.isPresent(pte) && !k.frames.large(PteCodec.pfn(pte))) {
                swapOutPage(mm, at, PteCodec.pfn(pte));
            }
            at = nextWithPage(mm, at + 1, last);
        }
        return ResultCode.OK;
    }

    private @VpnNo int nextWithPage(int mm, int first, int last) {
        return first > last ? Ids.NO_VPN : k.mms.firstWithPage(mm, first, last);
    }

    private void swapOutPage(int mm, @VpnNo int va, @PfnNo int pfn) {
        @SlotNo int slot = nextFreeSlot();
        long isolateResult =
                k.frames.inSwapCache(pfn) ? steps.reclaim.isolate(pfn) : steps.reclaim.addToSwap(pfn, slot);
        if (isolateResult != ResultCode.OK) {
            return;
        }
        long unmapResult = steps.reclaim.unmap(mm, va, /* dupFails= */ false, FailNth.NEVER);
        boolean canDrop = unmapResult == ResultCode.OK && k.frames.mapcount(pfn) == 0;
        if (canDrop && k.frames.dirty(pfn)) {
            canDrop = tryWriteBack(pfn);
        }
        if (canDrop) {
            steps.reclaim.drop(pfn, /* busy= */ false);
        } else {
            steps.reclaim.putback(pfn);
        }
    }

    /** Writes an isolated page to swap, and waits for the write. Returns whether the page can now be dropped. */
    private boolean tryWriteBack(@PfnNo int pfn) {
        long result = steps.reclaim.writeback(pfn, FailNth.NEVER);
        if (result != ResultCode.OK || k.frames.isFree(pfn)) {
            return false;
        }
        boolean isStillBeingWritten = k.frames.writeback(pfn);
        if (!isStillBeingWritten) {
            return true;
        }
        // The device is asynchronous, so reclaim has let go of the page. End the write, and isolate the page again.
        steps.reclaim.endWriteback(pfn);
        return steps.reclaim.isolate(pfn) == ResultCode.OK;
    }

    private @SlotNo int nextFreeSlot() {
        while (slotCursor < k.geometry.slots() && !k.swap.isFree(Ids.slot(slotCursor))) {
            slotCursor++;
        }
        return slotCursor < k.geometry.slots() ? Ids.slot(slotCursor) : Ids.NO_SLOT;
    }
}
