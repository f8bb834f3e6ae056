package dev.pagetwin.spec.id;

import org.apiguardian.api.API;

/** The state of a swap device. During its swapoff, no slot is allocated, and freed slots skip the swap slot cache. */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public enum SwapDeviceState {
    OFF,
    ON,
    IN_SWAPOFF
}
