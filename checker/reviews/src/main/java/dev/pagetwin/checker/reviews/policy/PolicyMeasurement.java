package dev.pagetwin.checker.reviews.policy;

import dev.pagetwin.checker.model.twin.Divergence;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Measurements of one allocation policy on one workload. Fractions are averaged over all steps.
 *
 * @param policy the policy's name
 * @param description its description
 * @param mayTagStorage whether it is known to violate the specification
 * @param steps steps checked against the specification
 * @param idle the fraction of tag storage holding neither tags nor data
 * @param kept the fraction that was idle and unavailable for data
 * @param data the fraction holding data
 * @param moved pages migrated to free or obtain tag storage
 * @param tagged pages allocated in a PROT_MTE VMA, or present when their VMA became PROT_MTE
 * @param askedTagged allocations for PROT_MTE VMAs
 * @param refusedTagged how many of those failed
 * @param askedData allocations for other VMAs
 * @param refusedData how many of those failed
 * @param looked the most free frames scanned by one allocation
 * @param tries the most attempts to claim one block; 0 if no fault claimed one
 * @param waits faults on PTEs waiting for tag storage
 * @param signals how many of those raised a signal
 * @param wrong the divergence from the specification, if any; it invalidates the measurements
 * @param at the diverging step
 */
public record PolicyMeasurement(
        String policy,
        String description,
        boolean mayTagStorage,
        Workload workload,
        long steps,
        double idle,
        double kept,
        double data,
        long moved,
        long tagged,
        long askedTagged,
        long refusedTagged,
        long askedData,
        long refusedData,
        int looked,
        int tries,
        long waits,
        long signals,
        @Nullable Divergence wrong,
        String at) {
    /** Migrations per tagged page. */
    public double movedEach() {
        return tagged == 0 ? 0 : (double) moved / tagged;
    }

    /** Whether the implementation matched the specification throughout. */
    public boolean holds() {
        return wrong == null;
    }
}
