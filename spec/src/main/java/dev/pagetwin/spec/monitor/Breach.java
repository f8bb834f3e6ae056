package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.monitor.MmuEvent.Invalidated;
import dev.pagetwin.spec.monitor.MmuEvent.Stored;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A violation of an {@link MmuRule}.
 *
 * @param store the change of a page table that is at fault
 * @param shortfall why a TLB may still hold what it has replaced, or null if the rule needs no flush
 * @param flush the {@code TLBI} that came closest, or null
 * @param other what came too early or too late for that store, or null
 */
public record Breach(
        MmuRule rule,
        Stored store,
        @Nullable Shortfall shortfall,
        @Nullable Invalidated flush,
        @Nullable MmuEvent other) {

    /** What a flush lacks. A later one comes closer. */
    public enum Shortfall {
        NO_TLBI,
        OTHER_ASID,
        OTHER_ADDRESS,
        OTHER_LEVEL,
        LAST_LEVEL_ONLY,
        LOCAL_ONLY,
        /** A walker may read the old entry again after the {@code TLBI}. */
        NO_DSB_BEFORE,
        NO_DSB_AFTER
    }
}
