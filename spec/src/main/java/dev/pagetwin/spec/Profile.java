package dev.pagetwin.spec;

import dev.pagetwin.spec.id.Cpu;
import org.apiguardian.api.API;

/**
 * The options in which correct kernels may differ: their configuration, their hardware, and their way of saving tags. A
 * profile decides which steps the modelled kernel can take. The invariants are the same for every profile.
 *
 * @param save the step of swap-out that saves a page's tags. Saving needs memory, so that step can fail
 * @param slotCache whether freed slots wait in the per-CPU swap slot cache
 * @param device whether the swap device is synchronous or asynchronous
 * @param scrub whether zeroing a page always zeroes its tags too, as on SPARC. If false, the tags are zeroed only for a
 *     page of a tagged VMA. The model leaves out that a SPARC process can switch tagging (ADI) off again
 * @param claim when the kernel takes back tag storage that it has lent to data
 * @param cpu the CPU's features
 */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public record Profile(SaveAt save, boolean slotCache, Device device, boolean scrub, Claim claim, Cpu cpu) {
    /** A profile with the default CPU. */
    public Profile(SaveAt save, boolean slotCache, Device device, boolean scrub, Claim claim) {
        this(save, slotCache, device, scrub, claim, Cpu.DEFAULT);
    }

    /** A profile with {@link Claim#ON_DEMAND}. */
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
         * Once per PTE, before the swap entry is installed ({@code arch_unmap_one}). A shmem page's PTEs are only
         * cleared, so its tags are saved when it moves to the swap cache.
         */
        UNMAP
    }

    /** This profile with another {@link Claim}. */
    public Profile withClaim(Claim value) {
        return new Profile(save, slotCache, device, scrub, value, cpu);
    }

    /** This profile on another CPU. */
    public Profile withCpu(Cpu value) {
        return new Profile(save, slotCache, device, scrub, claim, value);
    }

    /** This profile with other values of {@code save} and {@code scrub}. */
    public Profile withTagHandling(SaveAt savesAt, boolean scrubs) {
        return new Profile(savesAt, slotCache, device, scrubs, claim, cpu);
    }

    /**
     * When the kernel takes back tag storage that it has lent to data. Data must migrate out of a block before the
     * block can hold tags.
     */
    public enum Claim {
        /**
         * A block is taken when the first page needs it for tags. It is lent again when the last such page is freed.
         */
        ON_DEMAND,
        /** All blocks are taken for as long as any VMA is tagged. */
        WHEN_TAGGED,
        /** All blocks are set aside at boot, and never hold data. */
        ALWAYS
    }

    /** How a swap device completes a write, and whether a fault may bypass the swap cache. */
    public enum Device {
        /** Synchronously, as zram does ({@code SWP_SYNCHRONOUS_IO}). A fault may bypass the swap cache. */
        SYNC,
        /** Asynchronously, as a disk does. */
        ASYNC
    }
}
