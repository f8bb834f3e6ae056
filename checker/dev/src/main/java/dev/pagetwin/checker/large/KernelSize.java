package dev.pagetwin.checker.large;

import dev.pagetwin.checker.twin.SpareCapacity;
import dev.pagetwin.impl.Geometry;

/**
 * The dimensions of a full-size simulated kernel.
 *
 * @param memory RAM in bytes
 * @param swap swap space in bytes
 * @param page the page size in bytes
 */
public record KernelSize(long memory, long swap, int page) {
    /** Minimum RAM in bytes. */
    public static final long LEAST = 16L << 20;

    /** Maximum RAM in bytes, limited by the simulated kernel's arrays. */
    public static final long MOST = 64L << 30;

    private static final int MOST_PAGES_A_SPACE = 8192;
    private static final int SPACES = 64;
    private static final int SPARE = 16;
    private static final int OFFSETS = 64;
    private static final int GRANULE = 16;

    public KernelSize {
        if (memory < LEAST || memory > MOST || swap < memory / 64 || swap > memory) {
            throw new IllegalArgumentException("memory=" + memory + " with swap=" + swap);
        }
    }

    int frames() {
        return (int) (memory / page);
    }

    /** Pages per address space of the background workload. */
    int pagesASpace() {
        return Math.max(1, Math.min(MOST_PAGES_A_SPACE, frames() / SPACES));
    }

    /** The number of address spaces reserved for background forks. */
    int spare() {
        return SPARE;
    }

    /** Tag granules per page. */
    public int granules() {
        return page / GRANULE;
    }

    /** The resources available to the background workload. */
    SpareCapacity room() {
        int devices = Geometry.MOST_DEVICES;
        return new SpareCapacity(
                frames() / pagesASpace() + SPARE + 1,
                2 * pagesASpace(),
                frames(),
                devices,
                (int) (swap / page / devices),
                OFFSETS);
    }
}
