package dev.pagetwin.impl;

import dev.pagetwin.spec.id.Cpu;
import org.apiguardian.api.API;

/**
 * Kernel configuration options.
 *
 * @param slotCache whether freed slots pass through the per-CPU swap slot cache
 * @param syncDevice whether the swap device has {@code SWP_SYNCHRONOUS_IO}, like zram
 * @param claim the reservation policy for dynamic tag storage
 * @param cpu the CPU
 */
@API(status = API.Status.EXPERIMENTAL, since = "5.0")
public record Tuning(boolean slotCache, boolean syncDevice, Claim claim, Cpu cpu) {
    /** A configuration with the default CPU. */
    public Tuning(boolean slotCache, boolean syncDevice, Claim claim) {
        this(slotCache, syncDevice, claim, Cpu.DEFAULT);
    }

    /** A configuration that reserves tag storage on demand. */
    public Tuning(boolean slotCache, boolean syncDevice) {
        this(slotCache, syncDevice, Claim.ON_DEMAND);
    }

    /** The policy for reserving tag storage, which makes it unavailable for data. */
    public enum Claim {
        /** Reserve a block when a page first needs it. */
        ON_DEMAND,
        /** Reserve all blocks while any {@code VM_MTE} VMA exists. */
        WHEN_TAGGED,
        /** Reserve all blocks at boot. */
        ALWAYS
    }
}
