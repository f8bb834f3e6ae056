package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.monitor.MmuEvent.Entry;
import dev.pagetwin.spec.monitor.MmuEvent.Stored;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The old value of an overwritten page table entry, which a TLB may still hold.
 *
 * <p>{@code held} is the old value, and {@code store} the store that overwrote it.
 */
final class StaleTranslation extends AwaitingFlush {
    /**
     * The first moment since the store at which no thread could run, or null if there has been none. If the store came
     * from a kernel thread, that thread was asleep at this moment, so its flush was due by then.
     */
    MmuEvent.@Nullable Idle firstIdle;

    /** Whether the page table has an equivalent descriptor again, so that this one does no harm. */
    boolean restored;

    /**
     * Null until {@link Exemption#LATE_BLOCK_FLUSH} lets a thread set a cleared contiguous block again, with other
     * permissions, before it flushes. From then on, this is the latest store of a valid value to the entry. Such a
     * translation stays stale until it is flushed, even if an equivalent descriptor is written.
     */
    @Nullable
    Stored setAgain;

    /**
     * Whether the storing thread has replaced the PTE with a swap or migration entry. The page's contents are then
     * still needed, so a write through this translation could be lost.
     */
    boolean contentsKept;

    StaleTranslation(Stored store, Descriptor held) {
        super(store, held);
    }

    private boolean wasCleared() {
        return store.now() == null;
    }

    // ---- A new descriptor is installed

    /**
     * Whether this translation conflicts with the descriptor that is now installed at {@code entry}. For the same
     * range, they conflict if they map different memory, or differ in {@code PTE_CONT}. For ranges of different sizes,
     * they conflict if the ranges overlap, unless the larger one merely points to a table.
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
        Descriptor larger = oldReach > newReach ? held : installed;
        if (oldReach == newReach || larger.table()) {
            return false;
        }
        // Both ranges are aligned to their size. So they overlap exactly if the smaller lies within the larger.
        return areInSameAlignedRange(staleEntry.page(), entry.page(), Math.max(oldReach, newReach));
    }

    /** The size is a power of two. With size 16, pages 33 and 47 are both in the range 32 to 47. */
    private static boolean areInSameAlignedRange(long page, long otherPage, long size) {
        long differingBits = page ^ otherPage;
        return differingBits < size;
    }

    /** Whether the thread cleared this contiguous block, and now maps the same frames with other permissions. */
    boolean isSetAgainBy(long thread, Descriptor installed) {
        return held.contiguous()
                && wasCleared()
                && store.thread() == thread
                && held.hasSameMappingAs(installed)
                && !held.hasSamePermissionsAs(installed);
    }

    /**
     * Whether a store may make the PTE valid again before this translation is flushed. Linux does that on purpose
     * ({@link Exemption#DEFERRED_FLUSH}) if another thread has cleared the PTE, and no write can be lost.
     */
    boolean allowsDeferredFlush(Stored newStore, Descriptor installed) {
        // A write is lost if it still goes to the old frame, while the page's contents have moved to another frame.
        boolean losesWrites = contentsKept && held.dirty() && !differsOnlyInSize(newStore.entry(), installed);
        return store.thread() != newStore.thread() && wasCleared() && !losesWrites;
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

    // ---- A system call revokes access

    /**
     * Whether a system call such as munmap revokes an access that this translation allows. Only a cleared PTE counts.
     * Entries of upper levels are left out, because the kernel skips an empty one without taking its lock.
     */
    boolean isRevokedBy(MmuEvent.Revoking call) {
        Entry entry = store.entry();
        return wasCleared()
                && entry.asid() == call.asid()
                && entry.pages() == 1
                && call.first() <= entry.page()
                && entry.page() < call.end()
                && allowsRevokedAccess(call);
    }

    boolean allowsRevokedAccess(MmuEvent.Revoking call) {
        // The call always forbids writes, and forbids reads too if reads() is set. Only a dirty descriptor lets a
        // write through.
        return held.user() && (call.reads() || held.dirty());
    }

    // ---- A frame is reused, or the flush is overdue

    /** Whether this translation reaches one of {@code count} frames from {@code first}, but the page table does not. */
    boolean stillReaches(long first, long count) {
        long frames = held.table() ? 1 : store.entry().pages(); // a table descriptor reaches the one frame of its table
        boolean overlaps = held.frame() < first + count && first < held.frame() + frames;
        Stored latestStore = setAgain == null ? store : setAgain;
        Descriptor inPageTable = latestStore.now();
        boolean isStillMapped = inPageTable != null && inPageTable.hasSameMappingAs(held);
        return overlaps && !isStillMapped;
    }

    Breach overdueBreach(MmuEvent deadline) {
        Stored latestStore = setAgain;
        if (latestStore != null && causesAtMostSpuriousFault(latestStore.now())) {
            return breach(MmuRule.BLOCK_FLUSHED_BEFORE_SET, latestStore); // the milder rule
        }
        return breach(MmuRule.NO_STALE_TRANSLATION, deadline);
    }

    /** Whether the page table maps the same memory as this translation, and allows at least as much. */
    private boolean causesAtMostSpuriousFault(@Nullable Descriptor inPageTable) {
        return inPageTable != null && held.hasSameMappingAs(inPageTable) && held.allowsNoMoreThan(inPageTable);
    }
}
