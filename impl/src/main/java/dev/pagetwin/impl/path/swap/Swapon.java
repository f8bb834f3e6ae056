package dev.pagetwin.impl.path.swap;

import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SwapDeviceState;

/** {@code swapon}. */
public class Swapon extends KernelPath {
    public Swapon(Core k) {
        super(k);
    }

    public long swapon(int device) {
        if (k.swap.deviceState(device) != SwapDeviceState.OFF) {
            return ResultCode.rejected(Rejection.SWAP_NOT_OFF);
        }
        k.swap.setDeviceState(device, SwapDeviceState.ON);
        return ResultCode.OK;
    }
}
