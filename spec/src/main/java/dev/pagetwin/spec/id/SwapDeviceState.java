package dev.pagetwin.spec.id;

import org.apiguardian.api.API;

/** A swap device: off, on, or being emptied by swapoff (no allocation; frees are direct). */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public enum SwapDeviceState {
    OFF,
    ON,
    IN_SWAPOFF
}
