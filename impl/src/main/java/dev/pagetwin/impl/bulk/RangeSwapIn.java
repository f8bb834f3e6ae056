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
 * Swaps in many pages, by page faults or by swapoff, with the same result as the kernel steps that {@link Bulk#swapIn}
 * and {@link Bulk#swapoff} list.
 */
final class RangeSwapIn {
    private final KernelPaths steps;

    private final Core k;

    private final FastPathPermission fastPaths;
    private final SwapInRuns swapInRuns;
    private final SinglePageSwapIn singlePage;

    private int frameCursor;

    RangeSwapIn(
            KernelPaths steps,
            Core k,
            FastPathPermission fastPaths,
            SwapInRuns swapInRuns,
            SinglePageSwapIn singlePage) {
        this.steps = steps;
        this.k = k;
        this.fastPaths = fastPaths;
        this.swapInRuns = swapInRuns;
        this.singlePage = singlePage;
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
            int handled = trySwapInRun(mm, at, last - at + 1, /* fault= */ true);
            if (handled == 0) {
                long result = swapInPage(mm, at);
                if (result != ResultCode.OK) {
                    return result;
                }
                handled = 1;
            }
            at = nextSwapEntry(mm, at + handled, last);
        }
        return ResultCode.OK;
    }

    private long swapInPage(int mm, @VpnNo int va) {
        @SlotNo int slot = k.swap.slot(k.mms.pte(mm, va));
        if (fastPaths.isGranted() && singlePage.faultCanRead(mm, va, slot) && nextFreeFrame() != Ids.NO_PFN) {
            singlePage.swapIn(mm, va, slot, nextFreeFrame(), /* fault= */ true);
            return ResultCode.OK;
        }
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
            boolean isOnDevice = k.geometry.swapDeviceOf(slot) == device;
            int ptesLeft = last - at + 1;
            // An entry of another device is skipped, by counting it as handled.
            int handled = isOnDevice ? trySwapInRun(mm, at, ptesLeft, /* fault= */ false) : 1;
            if (handled == 0) {
                unusePte(mm, at, slot);
                handled = 1;
            }
            at = nextSwapEntry(mm, at + handled, last);
        }
    }

    private void unusePte(int mm, @VpnNo int va, @SlotNo int slot) {
        @PfnNo int frame = nextFreeFrame();
        // The fast path needs mmap_lock for reading, and a slot that is in use but not in the swap cache.
        // canReadSlot() returns the reason why the slot cannot be read, so null means that it can.
        boolean canRead = !k.calls.writeLocked(mm) && k.guards.canReadSlot(slot) == null;
        boolean canUseFastPath = canRead && frame != Ids.NO_PFN && fastPaths.isGranted();
        if (canUseFastPath) {
            singlePage.swapIn(mm, va, slot, frame, /* fault= */ false);
        } else {
            readIntoSwapCache(slot);
            steps.unuse.unuse(mm, va);
            freeSwapIfUnused(slot);
        }
    }

    private void readIntoSwapCache(@SlotNo int slot) {
        @PfnNo int frame = k.swap.cachedAt(slot) == Ids.NO_PFN ? nextFreeFrame() : Ids.NO_PFN;
        if (frame != Ids.NO_PFN) {
            steps.readahead.readahead(slot, frame);
        }
    }

    // ---- used by both

    /** @param fault true for a page fault, false for swapoff */
    private int trySwapInRun(int mm, @VpnNo int va, int max, boolean fault) {
        if (!fastPaths.isGranted()) {
            return 0;
        }
        @PfnNo int frame = nextFreeFrame();
        if (frame == Ids.NO_PFN) {
            return 0;
        }
        int handled = swapInRuns.swapInRun(mm, va, max, frame, fault);
        if (handled != 0) {
            // The run has left no free frame below lastFrame(), so the next search can start there.
            frameCursor = swapInRuns.lastFrame();
        }
        return handled;
    }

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
