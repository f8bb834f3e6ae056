package dev.pagetwin.checker.bench.fullsize;

import org.checkerframework.checker.nullness.qual.Nullable;

/** An allocated swap slot of {@link PlainKernel}, with the data that was written to it. */
final class PlainSlot {
    /** The number of swap entries that refer to this slot. */
    int users;

    int data;

    /** Whether a swap-in that bypasses the swap cache is reading this slot. */
    boolean isBeingRead;

    /** The PFN of the slot's page in the swap cache, if it has one. */
    @Nullable
    Integer cachedPfn;
}
