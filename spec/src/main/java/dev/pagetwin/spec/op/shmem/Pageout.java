package dev.pagetwin.spec.op.shmem;

import static dev.pagetwin.spec.id.Rejection.*;
import static dev.pagetwin.spec.id.Rejection.DIRTY;
import static dev.pagetwin.spec.op.Ends.WORK;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Profile.SaveAt;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Op.Alloc;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.SavesTags;
import dev.pagetwin.spec.op.shared.Folios;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.op.shared.Release;
import dev.pagetwin.spec.op.shared.TagSaving;
import dev.pagetwin.spec.op.swap.Reclaim;
import dev.pagetwin.spec.state.FileEntry;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Slot;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The steps by which reclaim evicts a shmem page ({@code shrink_folio_list}): isolate it, unmap it, and move it from
 * the page cache to the swap cache. From there on, the steps of {@link Reclaim} apply. A page that was never modified
 * may be dropped instead.
 */
public final class Pageout {
    private Pageout() {}

    /**
     * Reclaim isolates and locks a shmem page in the page cache. Locks: takes the folio lock. A putback, a drop or a
     * failed writepage releases the lock. After a successful writepage, the page stays locked in the swap cache.
     */
    @Operation(kernel = "isolate_lru_folios", text = "reclaim isolates {page}")
    public record Isolate(Pfn page) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            if (m.free(page)) {
                return PAGE_FREE;
            }
            if (m.folio(page).locked()) {
                return FOLIO_LOCKED;
            }
            return m.file().holds(page) ? null : NOT_FILE_BACKED;
        }

        @Override
        public Outcome step(Machine m) {
            return Outcome.ok(m.withFolio(page, m.folio(page).withLock(FolioLock.PAGEOUT)));
        }
    }

    /** Clears one PTE of an isolated shmem page, leaving no swap entry. Locks: folio lock and page table lock. */
    @Operation(kernel = "try_to_unmap_one", text = "{va} of {mm} is unmapped")
    public record Unmap(MmId mm, Va va) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = Guards.canUnmapPte(m, mm, va);
            if (rejection == null) {
                rejection = requireIsolated(m, m.mm(mm).presentAt(va).page());
            }
            return rejection == null ? Guards.requireNoMlock(m, mm, va, /* len= */ 1) : rejection;
        }

        @Override
        public Outcome step(Machine m) {
            Pte.Present entry = m.mm(mm).presentAt(va);
            Folio folio = m.folio(entry.page());
            // The PTE's dirty bit passes to the folio.
            return Outcome.ok(m.withFolio(entry.page(), folio.withDirty(folio.dirty() || entry.dirty()))
                    .withMm(mm, m.mm(mm).withoutPte(va)));
        }
    }

    /**
     * The unmapped page gets a slot, moves to the swap cache, and leaves a swap entry in the shmem file;
     * {@code reclaim.writeback} then writes it. On ENOSPC it stays in the page cache. Where tags are saved at unmap,
     * shmem tags are saved here, which may fail with ENOMEM. A pinned page is never written. Locks: folio lock.
     *
     * @param slot the slot to use, or null if none is found
     * @param tagalloc which allocations of this step are made to fail, if any. The step allocates only if the kernel is
     *     configured to save tags at unmap, not at writeback. It then allocates one buffer, for the page's tags
     */
    @Operation(kernel = "shmem_writepage", text = "shmem page {page} goes to slot {slot}")
    public record Writepage(Pfn page, @Nullable SlotId slot, Alloc tagalloc) implements Op, SavesTags {
        @Override
        public Op withTagalloc(Alloc failing) {
            return new Writepage(page, slot, failing);
        }

        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = requireIsolatedAndUnmapped(m, page);
            if (rejection != null) {
                return rejection;
            }
            if (m.pinsOfFolio(page) > 0) {
                return PINNED;
            }
            rejection = Guards.canAllocSlot(m, slot);
            if (rejection != null) {
                return rejection;
            }
            // A failure can be injected only if this step saves tags, and so allocates.
            boolean saves = slot != null && TagSaving.savesTagsAt(m, SaveAt.UNMAP, page);
            return tagalloc.injects() && !saves ? CANNOT_FAIL : null;
        }

        @Override
        public Outcome step(Machine m) {
            Offset off = m.file().offsetOf(page);
            // A null slot means that no swap slot was found. The test of off is only for the nullness checker: the page
            // is locked, and punching a hole needs that lock, so the page is still in the file.
            if (slot == null || off == null) {
                return Outcome.failed(Errno.ENOSPC, Folios.unlock(m, page));
            }
            if (tagalloc.failsAmong(/* allocations= */ 1)) {
                return Outcome.failed(Errno.ENOMEM, Folios.unlock(m, page));
            }
            // The page enters the swap cache, dirty because the slot has no data yet. Its lock passes to Reclaim.
            Folio folio = m.folio(page).withSlot(slot).withDirty(true).withLock(FolioLock.RECLAIM);
            Machine out = m.withFolio(page, folio)
                    .withSlot(slot, Slot.ALLOCATED)
                    .withFile(m.file().with(off, new FileEntry.Swapped(slot)));
            // This saves nothing if the page has no tags, or if the kernel is configured to save them at writeback.
            return Outcome.ok(TagSaving.saveTags(out, SaveAt.UNMAP, page, slot));
        }
    }

    /**
     * Frees an unmapped page that was never written, and leaves a hole. With an extra reference it is put back (EBUSY).
     * Locks: folio lock.
     */
    @Operation(kernel = "__remove_mapping", ends = WORK, text = "shmem page {page} is dropped")
    public record Drop(Pfn page) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = requireIsolatedAndUnmapped(m, page);
            if (rejection != null) {
                return rejection;
            }
            return m.folio(page).dirty() ? DIRTY : null;
        }

        @Override
        public Outcome step(Machine m) {
            // Any reference besides those of the page cache and of LRU isolation is an extra one.
            if (m.references(page) > m.kept(page)) {
                return Outcome.failed(Errno.EBUSY, Folios.unlock(m, page));
            }
            Offset off = Guards.guaranteed(m.file().offsetOf(page)); // the locked page is still in the file
            Machine removed = Folios.unlock(m, page).withFile(m.file().without(off));
            return Outcome.ok(Release.put(removed, page));
        }
    }

    /** Reclaim gives up on the page and unlocks it. */
    @Operation(kernel = "folio_putback_lru", ends = WORK, text = "reclaim lets go of {page}")
    public record Putback(Pfn page) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            return requireIsolated(m, page);
        }

        @Override
        public Outcome step(Machine m) {
            return Outcome.ok(Folios.unlock(m, page));
        }
    }

    private static @Nullable Rejection requireIsolated(Machine m, Pfn page) {
        return Guards.requireIsolatedBy(m, page, FolioLock.PAGEOUT);
    }

    private static @Nullable Rejection requireIsolatedAndUnmapped(Machine m, Pfn page) {
        Rejection rejection = requireIsolated(m, page);
        if (rejection != null) {
            return rejection;
        }
        return m.mappings(page) > 0 ? STILL_MAPPED : null;
    }
}
