package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.monitor.MmuEvent.Invalidated;
import dev.pagetwin.spec.monitor.MmuEvent.Stored;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A violation of an {@link MmuRule}.
 *
 * @param store the page table store that breaks the rule
 * @param shortfall why a TLB may still hold the old descriptor, or null if the rule needs no flush
 * @param flush the {@code TLBI} that came closest to removing the old descriptor, or null
 * @param other the event that came too early or too late for the store, or null
 */
public record Breach(
        MmuRule rule,
        Stored store,
        @Nullable Shortfall shortfall,
        @Nullable Invalidated flush,
        @Nullable MmuEvent other) {

    /** Why a flush is incomplete. A later constant is closer to a complete flush. */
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
