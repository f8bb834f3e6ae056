package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.monitor.Breach.Shortfall;
import dev.pagetwin.spec.monitor.MmuEvent.Barrier;
import dev.pagetwin.spec.monitor.MmuEvent.Entry;
import dev.pagetwin.spec.monitor.MmuEvent.Invalidated;
import dev.pagetwin.spec.monitor.MmuEvent.Stored;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A page table entry that was overwritten, but that a TLB may still hold. {@link Tlb} keeps one of these until the
 * entry is flushed.
 *
 * <p>A complete flush has three parts, all on one CPU: a {@code DSB} that makes the store visible to table walkers, a
 * {@code TLBI} that covers the entry, and a {@code DSB} that waits for the {@code TLBI}. This class follows that
 * sequence, and remembers the best attempt so far, so that a report can say what was missing.
 *
 * <p>An {@code Entry} is a place in a page table: its ASID, its first virtual {@code page}, and how many {@code pages}
 * it covers. A {@link Descriptor} is a valid value there, which maps memory (a <em>leaf</em>) or points to the next
 * {@code table}. {@code store.now()} is the value that the store wrote, or null if the store cleared the entry. A
 * <em>contiguous block</em> is a group of PTEs with {@code PTE_CONT}, which may share one TLB entry.
 */
final class StaleTranslation {
    /** The store that overwrote the entry. */
    final Stored store;
    /** The old descriptor, which the TLB may hold. */
    final Descriptor held;

    /**
     * The first moment since the store at which no thread could run, or null if there has been none. If the store came
     * from a kernel thread, that thread was asleep at this moment, so its flush was due by then.
     */
    MmuEvent.@Nullable Idle idle;

    /** Whether the page table has an equivalent descriptor again, so that this one does no harm. */
    boolean restored;

    /**
     * Normally null. Suppose that a thread clears a contiguous block, and sets it again with other permissions before
     * it flushes. From then on, this field holds the latest store to the entry. Such a translation stays stale until it
     * is flushed, even if an equivalent descriptor is written.
     */
    @Nullable
    Stored setAgain;

    /**
     * Whether the storing thread has replaced the PTE with a swap or migration entry. The page's contents are then
     * still needed, so a write through this translation could be lost.
     */
    boolean contentsKept;

    /**
     * One bit for each CPU that has run a {@code DSB} since the store. Only a {@code TLBI} of these CPUs can be part of
     * a complete flush.
     */
    private int cpusPastFirstDsb;

    /** What the best flush so far has lacked. */
    private Shortfall shortfall = Shortfall.NO_TLBI;
    /** The {@code TLBI} of that flush, or null if there has been none. */
    private @Nullable Invalidated closestTlbi;

    /** One bit for each CPU whose next full barrier completes the flush. */
    private int cpusPastTlbi;

    StaleTranslation(Stored store, Descriptor held) {
        this.store = store;
        this.held = held;
    }

    boolean sawTlbi() {
        return closestTlbi != null;
    }

    /** Applies a {@code TLBI}. The translation stays stale at least until the next barrier. */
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

    /**
     * Whether this translation conflicts with the descriptor that is now installed at {@code entry}. For the same
     * range, they conflict if they map different memory. For ranges of different sizes, they conflict if the ranges
     * overlap, unless the larger one merely points to a table.
     */
    boolean conflictsWith(Entry entry, Descriptor installed) {
        Entry staleEntry = store.entry();
        if (staleEntry.asid() != entry.asid()) {
            return false;
        }
        if (staleEntry.page() == entry.page() && staleEntry.pages() == entry.pages()) {
            return !held.hasSameMappingAs(installed);
        }
        long oldReach = staleEntry.reach(held); // in pages; a contiguous PTE reaches its whole block
        long newReach = entry.reach(installed);
        // Each range is a power of two, aligned to its size. So they overlap exactly if both addresses lie in the same
        // range of the larger size. With 16 pages, 33 and 47 do: they differ only in the low 4 bits, so 33 ^ 47 < 16.
        boolean overlap = (staleEntry.page() ^ entry.page()) < Math.max(oldReach, newReach);
        Descriptor larger = oldReach > newReach ? held : installed;
        return oldReach != newReach && overlap && !larger.table();
    }

    /** Whether the thread cleared this contiguous block, and now maps the same frames with other permissions. */
    boolean isSetAgainBy(long thread, Descriptor installed) {
        return held.contiguous()
                && store.now() == null
                && store.thread() == thread
                && held.hasSameMappingAs(installed)
                && !held.hasSamePermissionsAs(installed);
    }

    /**
     * Whether a system call such as munmap revokes an access that this translation allows. Only a cleared PTE counts.
     * Entries of upper levels are left out, because the kernel skips an empty one without taking its lock.
     */
    boolean isRevokedBy(MmuEvent.Revoking call) {
        Entry entry = store.entry();
        return store.now() == null
                && entry.asid() == call.asid()
                && entry.pages() == 1
                && call.first() <= entry.page()
                && entry.page() < call.end()
                && allowsRevokedAccess(call);
    }

    /** Whether user space can make an access through this translation that the call forbids. */
    boolean allowsRevokedAccess(MmuEvent.Revoking call) {
        // The call always forbids writes, and forbids reads too if reads() is set. Only a dirty descriptor lets a
        // write through.
        return held.user() && (call.reads() || held.dirty());
    }

    /**
     * Whether a store may make the PTE valid again before this translation is flushed. Linux does that on purpose
     * ({@link Exemption#DEFERRED_FLUSH}) if another thread has cleared the PTE, and no write can be lost.
     */
    boolean allowsDeferredFlush(Stored fill, Descriptor installed) {
        // A write is lost if it still goes to the old frame, while the page's contents have moved to another frame.
        boolean losesWrites = contentsKept && held.dirty() && !differsOnlyInSize(fill.entry(), installed);
        return store.thread() != fill.thread() && store.now() == null && !losesWrites;
    }

    /** Whether the old and the new descriptor lead to the same memory, so that at most the mapping size differs. */
    boolean differsOnlyInSize(Entry entry, Descriptor installed) {
        // A huge mapping has replaced a table, or the reverse. The leaves below the table are not compared.
        if (held.table() != installed.table()) {
            return true;
        }
        // Two mappings translate alike if their frames lie at the same distance from their virtual pages.
        long oldDistance = held.frame() - store.entry().page();
        long newDistance = installed.frame() - entry.page();
        return !held.table() && oldDistance == newDistance;
    }

    /** Whether this translation reaches one of {@code count} frames from {@code first}, but the page table does not. */
    boolean stillReaches(long first, long count) {
        Stored latestStore = setAgain == null ? store : setAgain;
        Descriptor now = latestStore.now(); // null if the page table entry is invalid
        long frames = held.table() ? 1 : store.entry().pages(); // a table descriptor reaches the one frame of its table
        return held.frame() < first + count
                && first < held.frame() + frames
                && (now == null || !now.hasSameMappingAs(held));
    }

    /**
     * Returns the violation to report when the flush has not come by the event {@code due}. Normally that is
     * {@code NO_STALE_TRANSLATION}. If a contiguous block was set again and the stale entry permits no more than the
     * new entry, the harm is at most a spurious fault, so the milder {@code BLOCK_FLUSHED_BEFORE_SET} is reported.
     */
    Breach overdueBreach(MmuEvent due) {
        Stored refill = setAgain;
        Descriptor now = refill == null ? null : refill.now();
        if (refill != null && now != null && held.hasSameMappingAs(now) && held.allowsNoMoreThan(now)) {
            return breach(MmuRule.BLOCK_FLUSHED_BEFORE_SET, refill);
        }
        return breach(MmuRule.NO_STALE_TRANSLATION, due);
    }

    /** Returns a violation of the rule by an event that came before this translation was flushed. */
    Breach breach(MmuRule rule, MmuEvent tooEarly) {
        return new Breach(rule, store, shortfall, closestTlbi, tooEarly);
    }
}
