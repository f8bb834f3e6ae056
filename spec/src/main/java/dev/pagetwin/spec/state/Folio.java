package dev.pagetwin.spec.state;

import dev.pagetwin.spec.id.FolioLock;
import org.apiguardian.api.API;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The immutable state of a folio: 2^order naturally aligned pages that are allocated together and share one lock. The
 * model finds a folio by its first page, and a frame that belongs to no folio is free. What each page has for itself
 * (data, tags, {@code PG_mte_tagged}) is in {@link Page}.
 *
 * @param order the folio has 2^order pages
 * @param lock who has isolated the folio and holds its lock between two steps, such as reclaim or migration
 * @param to the migration destination once allocated, else null
 * @param dirty whether memory is newer than the swap device
 * @param writeback whether an asynchronous device is still writing
 * @param slot the slot of the first page while the folio is in the swap cache, else null. Further pages have the
 *     following slots
 * @param lazyFree whether reclaim may discard it instead of swapping it out (not {@code PG_swapbacked})
 * @param ksm whether it is a KSM page ({@code PageKsm}), which is write-protected so that equal pages can share it
 */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public record Folio(
        int order,
        FolioLock lock,
        @Nullable Destination to,
        boolean dirty,
        boolean writeback,
        @Nullable SlotId slot,
        boolean lazyFree,
        boolean ksm) {
    /** A folio that is neither lazyfree nor KSM. */
    public Folio(
            int order,
            FolioLock lock,
            @Nullable Destination to,
            boolean dirty,
            boolean writeback,
            @Nullable SlotId slot) {
        this(order, lock, to, dirty, writeback, slot, /* lazyFree= */ false, /* ksm= */ false);
    }

    /** A new order-0 folio. */
    public static final Folio NEW =
            new Folio(0, FolioLock.NONE, /* to= */ null, /* dirty= */ false, /* writeback= */ false, /* slot= */ null);

    /** A new folio of this order. */
    public static Folio of(int order) {
        if (order == 0) {
            return NEW;
        }
        return new Folio(
                order, FolioLock.NONE, /* to= */ null, /* dirty= */ false, /* writeback= */ false, /* slot= */ null);
    }

    /** How many pages. */
    public int pages() {
        return 1 << order;
    }

    public boolean large() {
        return order > 0;
    }

    /** Whether one of its pages is in the swap cache at this slot. */
    public boolean caches(SlotId id) {
        return slot != null && id.index() >= slot.index() && id.index() < slot.index() + pages();
    }

    public boolean locked() {
        return lock != FolioLock.NONE;
    }

    /** Whether migration has allocated a destination, but has not copied the folio yet. */
    public boolean awaitsCopy() {
        return to != null && to.empty();
    }

    /** Whether migration has allocated a destination, and that destination has not replaced the folio yet. */
    public boolean copyUncommitted() {
        return to != null && !to.moved();
    }

    /** Whether the migration destination has replaced the folio. */
    public boolean moved() {
        return to != null && to.moved();
    }

    /**
     * The destination of a folio that is known to have one.
     *
     * @throws IllegalStateException if migration has allocated no destination
     */
    public Pfn destination() {
        if (to == null) {
            throw new IllegalStateException("the folio has no destination");
        }
        return to.page();
    }

    /** Whether the folio is in the swap cache. */
    public boolean cached() {
        return slot != null;
    }

    /** This folio with another lock owner. */
    public Folio withLock(FolioLock value) {
        return new Folio(order, value, to, dirty, writeback, slot, lazyFree, ksm);
    }

    /** A copy with this migration destination; null for none. */
    public Folio withTo(@Nullable Destination value) {
        return new Folio(order, lock, value, dirty, writeback, slot, lazyFree, ksm);
    }

    public Folio withDirty(boolean value) {
        return new Folio(order, lock, to, value, writeback, slot, lazyFree, ksm);
    }

    public Folio withWriteback(boolean value) {
        return new Folio(order, lock, to, dirty, value, slot, lazyFree, ksm);
    }

    /** The folio in the swap cache at this slot, or out of it. */
    public Folio withSlot(@Nullable SlotId value) {
        return new Folio(order, lock, to, dirty, writeback, value, lazyFree, ksm);
    }

    /** The folio marked as lazily freed, or not any more. */
    public Folio withLazyFree(boolean value) {
        return new Folio(order, lock, to, dirty, writeback, slot, value, ksm);
    }

    /** This folio as a KSM page. */
    public Folio merged() {
        return new Folio(order, lock, to, dirty, writeback, slot, lazyFree, /* ksm= */ true);
    }

    /**
     * This migration destination, with the swap slot ({@code folio_migrate_mapping}) and the flags (that function and
     * {@code folio_migrate_flags}) of its source.
     */
    public Folio inPlaceOf(Folio source) {
        return new Folio(order, lock, to, source.dirty, writeback, source.slot, source.lazyFree, source.ksm);
    }
}
