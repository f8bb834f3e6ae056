package dev.pagetwin.spec.id;

/** A swap device: off, on, or being emptied by swapoff (no allocation; frees are direct). */
public enum SwapDeviceState {
    OFF,
    ON,
    IN_SWAPOFF
}
