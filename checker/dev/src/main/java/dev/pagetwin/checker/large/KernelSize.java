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
    public static final long MIN = 16L << 20;

    /** Maximum RAM in bytes, limited by the simulated kernel's arrays. */
    public static final long MAX = 64L << 30;

    private static final int MAX_PAGES_PER_MM = 8192;
    private static final int SPACES = 64;
    private static final int SPARE = 16;
    private static final int OFFSETS = 64;
    private static final int GRANULE = 16;

    public KernelSize {
        if (memory < MIN || memory > MAX || swap < memory / 64 || swap > memory) {
            throw new IllegalArgumentException("memory=" + memory + " with swap=" + swap);
        }
    }

    int frames() {
        return (int) (memory / page);
    }

    /** Pages per address space of the background workload. */
    int pagesPerMm() {
        return Math.max(1, Math.min(MAX_PAGES_PER_MM, frames() / SPACES));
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
        int devices = Geometry.MAX_DEVICES;
        return new SpareCapacity(
                frames() / pagesPerMm() + SPARE + 1,
                2 * pagesPerMm(),
                frames(),
                devices,
                (int) (swap / page / devices),
                OFFSETS);
    }
}
