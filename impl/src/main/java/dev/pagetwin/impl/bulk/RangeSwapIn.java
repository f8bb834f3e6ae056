package dev.pagetwin.impl.bulk;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.path.KernelPaths;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;

/**
 * Swaps in many pages, by page faults or by swapoff, by the kernel steps that {@link Bulk#swapIn}
 * and {@link Bulk#swapoff} list.
 */
final class RangeSwapIn {
    private final KernelPaths steps;

    private final Core k;

    private int frameCursor;

    RangeSwapIn(KernelPaths steps, Core k) {
        this.steps = steps;
        this.k = k;
    }

    // ---- page faults

    long swapIn(int mm, @VpnNo int va, int len, @PfnNo int firstPage) {
        if (va + len > k.geometry.vas()) {
            return ResultCode.rejected(Rejection.OUT_OF_RANGE);
        }
        frameCursor = firstPage;
        int last = va + len - 1;
        @VpnNo int at = k.mms.firstSwapped(mm, va, last);
        while (at != Ids.NO_VPN) {
            long result = swapInPage(mm, at);
            if (result != ResultCode.OK) {
                return result;
            }
            at = nextSwapEntry(mm, at + 1, last);
        }
        return ResultCode.OK;
    }

    private long swapInPage(int mm, @VpnNo int va) {
        @SlotNo int slot = k.swap.slot(k.mms.pte(mm, va));
        long result = steps.swapIn.lookup(mm, va);
        if (result == ResultCode.OK && k.calls.page(mm) == Ids.NO_PFN) {
            // The lookup found no page in the swap cache.
            result = steps.swapIn.read(mm, nextFreeFrame(), /* bypass= */ false);
        }
        if (result == ResultCode.OK) {
            result = steps.swapIn.map(mm);
        }
        if (result == ResultCode.OK) {
            freeSwapIfUnused(slot);
        }
        return result;
    }

    // ---- swapoff

    long swapoff(int device, @PfnNo int firstPage) {
        long result = steps.swapoff.swapoff(device);
        if (result != ResultCode.OK) {
            return result;
        }
        frameCursor = firstPage;
        for (int mm = 0; mm < k.geometry.mms(); mm++) {
            unuseMm(mm, device);
        }
        for (int offset = 0; offset < k.geometry.offsets(); offset++) {
            @SlotNo int slot = k.cache.slot(offset);
            if (slot != Ids.NO_SLOT && k.geometry.swapDeviceOf(slot) == device) {
                readIntoSwapCache(slot);
                steps.shmem.unuse(offset);
            }
        }
        int firstSlotOfDevice = k.geometry.firstSlot(device);
        for (int i = 0; i < k.geometry.slotsPerDevice() && k.swap.inUse(device); i++) {
            freeSwapIfUnused(Ids.slot(firstSlotOfDevice + i));
        }
        return steps.swapoff.finish(device);
    }

    /** {@code unuse_mm}: swaps in all entries of an address space that are on the device. */
    private void unuseMm(int mm, int device) {
        @VpnNo int last = k.mms.lastVa();
        @VpnNo int at = k.mms.firstSwapped(mm, 0, last);
        while (at != Ids.NO_VPN) {
            @SlotNo int slot = k.swap.slot(k.mms.pte(mm, at));
            if (k.geometry.swapDeviceOf(slot) == device) {
                readIntoSwapCache(slot);
                steps.unuse.unuse(mm, at);
                freeSwapIfUnused(slot);
            }
            at = nextSwapEntry(mm, at + 1, last);
        }
    }

    private void readIntoSwapCache(@SlotNo int slot) {
        @PfnNo int frame = k.swap.cachedAt(slot) == Ids.NO_PFN ? nextFreeFrame() : Ids.NO_PFN;
        if (frame != Ids.NO_PFN) {
            steps.readahead.readahead(slot, frame);
        }
    }

    // ---- used by both

    private void freeSwapIfUnused(@SlotNo int slot) {
        @PfnNo int cached = k.swap.cachedAt(slot);
        if (cached != Ids.NO_PFN && k.swap.count(slot) == 0) {
            steps.freeSwap.freeSwap(cached);
        }
    }

    private @PfnNo int nextFreeFrame() {
        while (frameCursor < k.geometry.frames() && !k.frames.isFree(Ids.pfn(frameCursor))) {
            frameCursor++;
        }
        return frameCursor < k.geometry.frames() ? Ids.pfn(frameCursor) : Ids.NO_PFN;
    }

    private @VpnNo int nextSwapEntry(int mm, int first, int last) {
        return first > last ? Ids.NO_VPN : k.mms.firstSwapped(mm, first, last);
    }
}
