package dev.pagetwin.spec.op;

import static dev.pagetwin.spec.id.Rejection.*;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Profile.Device;
import dev.pagetwin.spec.Profile.SaveAt;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Swap-out ({@code shrink_folio_list}): add to the swap cache, unmap, write back, free. */
public final class Reclaim {
    private Reclaim() {}

    private static Machine unlocked(Machine m, Pfn page) {
        return m.withFolio(page, m.folio(page).withLock(FolioLock.NONE));
    }

    /**
     * A mapped folio is locked and gets one slot per page ({@code add_to_swap}). Locks: folio lock, until writeback,
     * drop or putback.
     *
     * @param slot the first slot to use, or null if none are found
     */
    @Operation(
            text = "{page} goes to slot {slot}",
            weight = 5,
            rejects = {
                PAGE_FREE,
                FOLIO_LOCKED,
                CACHED,
                LAZY_FREE,
                FILE_BACKED,
                NOT_MAPPED,
                PINNED,
                SWAP_NOT_ON,
                NOT_ALIGNED,
                SLOT_IN_USE,
                HIGHER_PRIORITY_DEVICE_HAS_ROOM
            },
            trigger = "madvise(MADV_PAGEOUT), or memory.reclaim where the page is shared",
            then = {
                Unmap.class,
                Writeback.class,
                EndWriteback.class,
                Isolate.class,
                Drop.class,
                Pmd.Split.class,
                Split.class
            })
    public record AddToSwap(Pfn page, @Nullable SlotId slot) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            return ReclaimGuards.addToSwap(m, page, slot);
        }

        @Override
        public Outcome step(Machine m) {
            if (slot == null) {
                return Outcome.failed(Errno.ENOSPC, m);
            }
            Folio folio = m.folio(page).withDirty(true).withLock(FolioLock.RECLAIM);
            return Outcome.ok(Folios.cached(m.withFolio(page, folio), page, slot));
        }
    }

    /** Reclaim isolates and locks a page that is already in the swap cache. */
    @Operation(
            text = "reclaim isolates {page}",
            weight = 4,
            rejects = {PAGE_FREE, FOLIO_LOCKED, NOT_CACHED, UNDER_WRITEBACK},
            trigger = "memory.reclaim",
            then = {
                Unmap.class,
                Writeback.class,
                EndWriteback.class,
                Isolate.class,
                Drop.class,
                Pmd.Split.class,
                Split.class
            })
    public record Isolate(Pfn page) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            return Guards.cachedAndIdle(m, page);
        }

        @Override
        public Outcome step(Machine m) {
            return Outcome.ok(m.withFolio(page, m.folio(page).withLock(FolioLock.RECLAIM)));
        }
    }

    /**
     * Replaces one PTE of an isolated page with a swap entry that keeps the exclusive bit ({@code try_to_unmap_one}).
     * On ENOMEM, or EBUSY for a pinned page, the PTE and counts are restored. Locks: folio lock and page table lock.
     *
     * @param dup whether {@code swap_duplicate} succeeds
     * @param tagalloc whether tag allocation succeeds, if the design saves tags in this step
     */
    @Operation(
            text = "{va} of {mm} is unmapped",
            weight = 12,
            rejects = {NO_SUCH_MM, NOT_PRESENT, PMD_MAPPED, PTE_LOCKED, NOT_ISOLATED, MLOCKED, CANNOT_FAIL})
    public record Unmap(MmId mm, Va va, Alloc dup, Alloc tagalloc) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            return ReclaimGuards.unmap(m, mm, va, dup, tagalloc);
        }

        @Override
        public Outcome step(Machine m) {
            if (dup == Alloc.FAILS || tagalloc == Alloc.FAILS) {
                return Outcome.failed(Errno.ENOMEM, m);
            }
            Pfn page = m.mm(mm).presentAt(va).page();
            if (Mapping.staysExclusive(m, page)) {
                return Outcome.failed(Errno.EBUSY, m);
            }
            SlotId slot = Folios.slot(m, page);
            Pte.Swap nonPresent = new Pte.Swap(slot, m.page(page).exclusive());
            return Outcome.ok(Mapping.replace(Folios.saved(m, SaveAt.UNMAP, page, slot), mm, va, nonPresent));
        }
    }

    /**
     * Writes an unmapped folio to swap and saves its tags ({@code swap_writepage}). With no swap entry left, it leaves
     * the swap cache instead. If saving tags fails (ENOMEM), it stays dirty in the swap cache. Locks: folio lock.
     *
     * @param tagalloc whether tag allocation succeeds, if the design saves tags in this step
     */
    @Operation(
            text = "{page} is written out",
            weight = 14,
            ends = Ends.WORK,
            rejects = {PAGE_FREE, NOT_ISOLATED, STILL_MAPPED, CLEAN, CANNOT_FAIL})
    public record Writeback(Pfn page, Alloc tagalloc) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            return ReclaimGuards.writeback(m, page, tagalloc);
        }

        @Override
        public Outcome step(Machine m) {
            if (Folios.users(m, page) == 0) {
                return Outcome.ok(Release.uncache(unlocked(m, page), page));
            }
            if (tagalloc == Alloc.FAILS) {
                return Outcome.failed(Errno.ENOMEM, unlocked(m, page));
            }
            boolean later = m.bounds().profile().device() == Device.ASYNC;
            Folio written = m.folio(page).withDirty(false).withWriteback(later);
            Machine out = m.withFolio(page, later ? written.withLock(FolioLock.NONE) : written);
            for (Pfn one : m.pagesOf(page)) {
                out = Folios.saved(out, SaveAt.WRITEBACK, one, Folios.slot(m, one));
            }
            return Outcome.ok(out);
        }
    }

    /** The device has written the page ({@code folio_end_writeback}). */
    @Operation(
            text = "{page} has been written",
            ends = Ends.WORK,
            rejects = {PAGE_FREE, NOT_UNDER_WRITEBACK})
    public record EndWriteback(Pfn page) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            if (m.free(page)) {
                return PAGE_FREE;
            }
            return m.folio(page).writeback() ? null : NOT_UNDER_WRITEBACK;
        }

        @Override
        public Outcome step(Machine m) {
            return Outcome.ok(m.withFolio(page, m.folio(page).withWriteback(false)));
        }
    }

    /**
     * Frees an unmapped, clean folio ({@code __remove_mapping}), leaving its data in swap. With an extra reference it
     * is put back (EBUSY). Locks: folio lock.
     *
     * @param busy whether another task holds a transient reference
     */
    @Operation(
            text = "{page} is dropped",
            weight = 16,
            ends = Ends.WORK,
            rejects = {PAGE_FREE, NOT_ISOLATED, STILL_MAPPED, DIRTY})
    public record Drop(Pfn page, boolean busy) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            return ReclaimGuards.drop(m, page);
        }

        @Override
        public Outcome step(Machine m) {
            if (busy || m.references(page) > Folios.own(m.folio(page))) {
                return Outcome.failed(Errno.EBUSY, unlocked(m, page));
            }
            return Outcome.ok(Folios.removed(m, page));
        }
    }

    /** Reclaim gives up on the page and unlocks it ({@code putback_lru_folio}). */
    @Operation(
            text = "{page} is put back",
            weight = 1,
            ends = Ends.WORK,
            rejects = {PAGE_FREE, NOT_ISOLATED},
            impossible = Operation.NEEDS_RACE)
    public record Putback(Pfn page) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            return ReclaimGuards.isolated(m, page);
        }

        @Override
        public Outcome step(Machine m) {
            return Outcome.ok(unlocked(m, page));
        }
    }
}
