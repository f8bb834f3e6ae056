package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.monitor.Breach.Shortfall;
import dev.pagetwin.spec.monitor.MmuEvent.Barrier;
import dev.pagetwin.spec.monitor.MmuEvent.Entry;
import dev.pagetwin.spec.monitor.MmuEvent.Invalidated;
import dev.pagetwin.spec.monitor.MmuEvent.Stored;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * An overwritten page table entry, and how far its TLB flush has got. A complete flush has three parts, all on one CPU:
 *
 * <ol>
 *   <li>a {@code DSB} that makes the store visible to table walkers;
 *   <li>a {@code TLBI} that covers the entry;
 *   <li>a {@code DSB} that waits for the {@code TLBI}.
 * </ol>
 *
 * <p>This class follows that sequence, and remembers the best attempt so far, so that a report can say what was
 * missing.
 */
abstract sealed class AwaitingFlush permits StaleTranslation {
    final Stored store;
    /** The entry's old value, which a TLB may hold: a leaf, or a pointer to the next table. */
    final Descriptor held;

    /** One bit for each CPU that has done part 1 of the flush. */
    private int cpusPastFirstDsb;
    /** One bit for each CPU that has done parts 1 and 2. */
    private int cpusPastTlbi;

    /** What the best flush so far has lacked. */
    private Shortfall shortfall = Shortfall.NO_TLBI;

    private @Nullable Invalidated closestTlbi;

    AwaitingFlush(Stored store, Descriptor held) {
        this.store = store;
        this.held = held;
    }

    boolean sawTlbi() {
        return closestTlbi != null;
    }

    /** Applies a {@code TLBI}. The flush is not complete before the next barrier. */
    void invalidate(Invalidated tlbi) {
        Shortfall missing = shortfallOf(tlbi);
        // A later constant of Shortfall is closer to a complete flush.
        if (missing.compareTo(shortfall) > 0) {
            shortfall = missing;
            closestTlbi = tlbi;
        }
        boolean needsOnlyLastDsb = missing == Shortfall.NO_DSB_AFTER;
        if (needsOnlyLastDsb) {
            cpusPastTlbi |= bitOf(tlbi.cpu());
        }
    }

    /**
     * What is still missing after the {@code TLBI}. A TLB may hold each PTE of a contiguous block separately, so
     * flushing one PTE does not flush the others.
     */
    private Shortfall shortfallOf(Invalidated tlbi) {
        Entry entry = store.entry();
        if (tlbi.asid() != Invalidated.ANY && tlbi.asid() != entry.asid()) {
            return Shortfall.OTHER_ASID;
        }
        if (!tlbi.covers(entry)) {
            return Shortfall.OTHER_ADDRESS;
        }
        // A TLBI may carry a hint: the size in pages of the leaves to flush. ANY means no hint. If the stale entry is a
        // leaf, the hint must equal its size. If it points to a table, the hint must be smaller than its size.
        boolean rightLevel = held.table() ? tlbi.hint() < entry.pages() : tlbi.hint() == entry.pages();
        if (tlbi.hint() != Invalidated.ANY && !rightLevel) {
            return Shortfall.OTHER_LEVEL;
        }
        if (held.table() && tlbi.lastLevel()) { // this TLBI flushes only leaves
            return Shortfall.LAST_LEVEL_ONLY;
        }
        if (tlbi.local() && store.mayBeCachedBeyond(tlbi.cpu())) { // another CPU may hold the translation too
            return Shortfall.LOCAL_ONLY;
        }
        return (cpusPastFirstDsb & bitOf(tlbi.cpu())) != 0 ? Shortfall.NO_DSB_AFTER : Shortfall.NO_DSB_BEFORE;
    }

    /** Applies a barrier, and returns whether that completes the flush. */
    boolean applyBarrier(Barrier dsb) {
        if (dsb.local() && store.mayBeCachedBeyond(dsb.cpu())) { // the barrier does not reach the other CPUs
            return false;
        }
        // Any DSB can be the first of a flush. Only a full DSB, which also waits for TLBIs, can be the last.
        cpusPastFirstDsb |= bitOf(dsb.cpu());
        return dsb.full() && (cpusPastTlbi & bitOf(dsb.cpu())) != 0;
    }

    private static int bitOf(int cpu) {
        return 1 << cpu;
    }

    Breach breach(MmuRule rule, MmuEvent tooEarly) {
        return new Breach(rule, store, shortfall, closestTlbi, tooEarly);
    }
}
