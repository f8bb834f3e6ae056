package dev.pagetwin.impl.path.swap;

import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.SwapDeviceState;

/**
 * Starts and ends a {@code swapoff}. {@link #swapoff} starts it, and either {@link #finish} or {@link #interrupt} ends
 * it. In between, other classes empty the device: {@link Readahead} reads each slot into the swap cache, {@link Unuse}
 * maps the page, and {@link FreeSwap} takes it out of the swap cache.
 */
public class Swapoff extends KernelPath {
    public Swapoff(Core k) {
        super(k);
    }

    /** Starts the swapoff: stops allocation from the device, and empties and disables the swap slot cache. */
    public long swapoff(int device) {
        if (k.swap.deviceState(device) != SwapDeviceState.ON) {
            return ResultCode.rejected(Rejection.SWAP_NOT_ON);
        }
        if (k.swap.anyDeviceIs(SwapDeviceState.IN_SWAPOFF)) {
            return ResultCode.rejected(Rejection.SWAPOFF_RUNNING);
        }
        k.swap.setDeviceState(device, SwapDeviceState.IN_SWAPOFF);
        drainSlotCache();
        return ResultCode.OK;
    }

    /**
     * {@code disable_swap_slots_cache_lock}: frees all slots in the swap slot cache. This covers every device, not only
     * the device that is being removed.
     */
    protected void drainSlotCache() {
        for (int device = 0; device < k.geometry.devices(); device++) {
            // To save time, stop as soon as the cache has no more slots of this device.
            for (int i = 0; i < k.geometry.slotsPerDevice() && k.swap.anyInSlotCache(device); i++) {
                @SlotNo int slot = k.geometry.slot(device, i);
                if (k.swap.inSlotCache(slot)) {
                    k.release.freeSlotNow(slot);
                }
            }
        }
    }

    /** Removes the swap device and its saved tags, once no slot is in use. */
    public long finish(int device) {
        if (k.swap.deviceState(device) != SwapDeviceState.IN_SWAPOFF) {
            return ResultCode.rejected(Rejection.NO_SWAPOFF_RUNNING);
        }
        if (inUse(device)) {
            return ResultCode.rejected(Rejection.SLOT_IN_USE);
        }
        k.swap.setDeviceState(device, SwapDeviceState.OFF);
        invalidateArea(device);
        return ResultCode.OK;
    }

    protected boolean inUse(int device) {
        return k.swap.inUse(device);
    }

    /** {@code arch_swap_invalidate_area}: lets the architecture free all tags that it has saved for the device. */
    protected void invalidateArea(int device) {
        k.arch.swapInvalidateArea(device);
    }

    /** A signal interrupts swapoff: re-enables the swap device and fails with EINTR. */
    public long interrupt(int device) {
        if (k.swap.deviceState(device) != SwapDeviceState.IN_SWAPOFF) {
            return ResultCode.rejected(Rejection.NO_SWAPOFF_RUNNING);
        }
        k.swap.setDeviceState(device, SwapDeviceState.ON);
        return ResultCode.failed(Errno.EINTR);
    }
}
