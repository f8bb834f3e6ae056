package dev.pagetwin.checker.reviews.policy;

import dev.pagetwin.checker.model.twin.Divergence;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Measurements of one allocation policy on one workload. Fractions are averaged over all steps.
 *
 * @param policy the policy's name
 * @param description the policy's description
 * @param isExpectedToFail whether the policy is known to violate the specification
 * @param steps steps checked against the specification
 * @param idleFraction the fraction of tag storage holding neither tags nor data
 * @param unavailableFraction the fraction of tag storage that was idle and unavailable for data
 * @param dataFraction the fraction of tag storage holding data
 * @param migratedPages pages migrated to free or obtain tag storage, or out of it for a long-term pin
 * @param taggedPages pages allocated in a PROT_MTE VMA, or present when their VMA became PROT_MTE
 * @param taggedAllocations allocations for PROT_MTE VMAs
 * @param failedTaggedAllocations how many of the tagged allocations failed
 * @param untaggedAllocations allocations for other VMAs
 * @param failedUntaggedAllocations how many of the untagged allocations failed
 * @param maxFramesScanned the most free frames scanned by one allocation
 * @param maxClaimAttempts the most attempts to claim one block; 0 if no fault has tried
 * @param storageFaults faults on PTEs waiting for tag storage
 * @param signals how many of the storage faults raised a signal
 * @param divergence the divergence from the specification, if any; it invalidates the measurements
 * @param divergingStep the diverging step
 */
public record PolicyMeasurement(
        String policy,
        String description,
        boolean isExpectedToFail,
        Workload workload,
        long steps,
        double idleFraction,
        double unavailableFraction,
        double dataFraction,
        long migratedPages,
        long taggedPages,
        long taggedAllocations,
        long failedTaggedAllocations,
        long untaggedAllocations,
        long failedUntaggedAllocations,
        int maxFramesScanned,
        int maxClaimAttempts,
        long storageFaults,
        long signals,
        @Nullable Divergence divergence,
        String divergingStep) {
    /** Migrations per tagged page. */
    public double migrationsPerTaggedPage() {
        return taggedPages == 0 ? 0 : (double) migratedPages / taggedPages;
    }

    /** Whether the implementation matched the specification throughout. */
    public boolean passed() {
        return divergence == null;
    }
}
