package dev.pagetwin.spec;

import dev.pagetwin.spec.id.Cpu;
import org.apiguardian.api.API;

/**
 * The options in which correct kernels may differ, by their configuration or by their design for keeping tags. A
 * profile enables or disables operations; the invariants stay the same.
 *
 * @param save where a design saves tags, and so where saving can fail
 * @param slotCache whether freed slots wait in the per-CPU swap slot cache
 * @param device whether the swap device completes within the call
 * @param scrub whether every zeroed page gets zero tags, as on SPARC, and not only one of a tagged VMA. Disabling ADI
 *     again is not modelled
 * @param claim when memory that can hold tags stops holding data, where tag storage is managed
 * @param cpu the CPU, which matters only with contpte
 */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public record Profile(SaveAt save, boolean slotCache, Device device, boolean scrub, Claim claim, Cpu cpu) {
    /** A profile with the default CPU. */
    public Profile(SaveAt save, boolean slotCache, Device device, boolean scrub, Claim claim) {
        this(save, slotCache, device, scrub, claim, Cpu.DEFAULT);
    }

    /** A profile that claims tag storage on demand. */
    public Profile(SaveAt save, boolean slotCache, Device device, boolean scrub) {
        this(save, slotCache, device, scrub, Claim.ON_DEMAND);
    }

    /** A profile that zeroes tags only in tagged VMAs. */
    public Profile(SaveAt save, boolean slotCache, Device device) {
        this(save, slotCache, device, /* scrub= */ false);
    }

    /** arm64 MTE on a block device. */
    public static final Profile DEFAULT = new Profile(SaveAt.WRITEBACK, /* slotCache= */ true, Device.ASYNC);

    /** The step that saves a page's tags. */
    public enum SaveAt {
        /** Once per folio, after the last PTE is gone, before the data is written ({@code arch_prepare_to_swap}). */
        WRITEBACK,
        /**
         * Once per PTE, before the swap entry is installed ({@code arch_unmap_one}). A shmem page gets no swap entries,
         * so its tags are saved when it moves to the swap cache.
         */
        UNMAP
    }

    /** This profile with another claim policy. */
    public Profile withClaim(Claim value) {
        return new Profile(save, slotCache, device, scrub, value, cpu);
    }

    /** This profile on another CPU. */
    public Profile withCpu(Cpu value) {
        return new Profile(save, slotCache, device, scrub, claim, value);
    }

    /** This profile for a design that saves and zeroes tags in this way. */
    public Profile withTagHandling(SaveAt savesAt, boolean scrubs) {
        return new Profile(savesAt, slotCache, device, scrubs, claim, cpu);
    }

    /** When tag storage stops holding data. */
    public enum Claim {
        /** Per block: from the first page that needs it for tags until the last such page is freed. */
        ON_DEMAND,
        /** All blocks, while any VMA is tagged. Data must migrate out of a block before it can hold tags. */
        WHEN_TAGGED,
        /** Always: tag storage is carved out at boot. */
        ALWAYS
    }

    /** How a swap device completes a write, and whether a fault may bypass the swap cache. */
    public enum Device {
        /** Synchronously, as zram does ({@code SWP_SYNCHRONOUS_IO}). */
        SYNC,
        /** Asynchronously, as a disk does. */
        ASYNC
    }
}
