package dev.pagetwin.spec.op.swap;

import static dev.pagetwin.spec.id.Rejection.*;
import static dev.pagetwin.spec.op.Ends.WORK;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Profile.Device;
import dev.pagetwin.spec.Profile.SaveAt;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.SavesTags;
import dev.pagetwin.spec.op.shared.Folios;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.op.shared.Mapping;
import dev.pagetwin.spec.op.shared.Release;
import dev.pagetwin.spec.op.shared.TagSaving;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The steps of swap-out ({@code shrink_folio_list}): add a folio to the swap cache, unmap it, write it back, free it.
 *
 * <p>If a step would save no tags, its guard rejects a failing {@code tagalloc} with {@code CANNOT_FAIL}.
 */
public final class Reclaim {
    private Reclaim() {}

    /**
     * Reclaim locks a mapped anonymous folio, allocates one swap slot per page, and adds the folio to the swap cache,
     * dirty. Locks: folio lock, until drop, putback or writeback (a synchronous write keeps it).
     *
     * @param slot the first slot to use, or null if none are found
     */
    @Operation(kernel = "add_to_swap", text = "{page} goes to slot {slot}")
    public record AddToSwap(Pfn page, @Nullable SlotId slot) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            if (m.free(page)) {
                return PAGE_FREE;
            }
            Folio folio = m.folio(page);
            if (folio.locked()) {
                return FOLIO_LOCKED;
            }
            if (folio.cached()) {
                return CACHED;
            }
            if (folio.lazyFree()) { // after MADV_FREE a folio is discarded, not swapped out
                return LAZY_FREE;
            }
            if (m.file().holds(page)) { // a shmem page has its own steps, in Pageout
                return FILE_BACKED;
            }
            if (Folios.mappingReferences(m, page) == 0) {
                return NOT_MAPPED;
            }
            return Folios.pins(m, page) > 0 ? PINNED : Guards.canAllocSlots(m, slot, folio.order());
        }

        @Override
        public Outcome step(Machine m) {
            if (slot == null) {
                return Outcome.failed(Errno.ENOSPC, m);
            }
            Folio folio = m.folio(page).withDirty(true).withLock(FolioLock.RECLAIM);
            return Outcome.ok(Folios.addToSwapCache(m.withFolio(page, folio), page, slot));
        }
    }

    /** Reclaim isolates and locks a page that is already in the swap cache. */
    @Operation(kernel = "isolate_lru_folios", text = "reclaim isolates {page}")
    public record Isolate(Pfn page) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            return Guards.requireCachedAndIdle(m, page);
        }

        @Override
        public Outcome step(Machine m) {
            return Outcome.ok(m.withFolio(page, m.folio(page).withLock(FolioLock.RECLAIM)));
        }
    }

    /**
     * Replaces one PTE of an isolated page with a swap entry that keeps the exclusive bit. Fails with ENOMEM if an
     * allocation fails, and with EBUSY if the page is exclusive and pinned; the PTE then stays. Locks: folio lock and
     * page table lock.
     *
     * @param dup whether {@code swap_duplicate} succeeds
     * @param tagalloc whether the allocation for saving the tags succeeds, in a kernel that saves them at unmap
     */
    @Operation(kernel = "try_to_unmap_one", text = "{va} of {mm} is unmapped")
    public record Unmap(MmId mm, Va va, Alloc dup, Alloc tagalloc) implements Op, SavesTags {
        @Override
        public Op withTagalloc(Alloc failing) {
            return new Unmap(mm, va, dup, failing);
        }

        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = Guards.canUnmapPte(m, mm, va);
            if (rejection != null) {
                return rejection;
            }
            Pte.Present entry = m.mm(mm).presentAt(va);
            if (m.folio(entry.page()).lock() != FolioLock.RECLAIM) {
                return NOT_ISOLATED;
            }
            rejection = Guards.requireNoMlock(m, mm, va, /* len= */ 1);
            if (rejection != null) {
                return rejection;
            }
            boolean dupFails = dup.injects(); // the step then ends before it saves any tags
            boolean saves = SwapOutTags.areSavedByUnmapping(m, entry) && !dupFails;
            return tagalloc.injects() && !saves ? CANNOT_FAIL : null;
        }

        @Override
        public Outcome step(Machine m) {
            if (dup.injects() || tagalloc.failsAmong(/* allocations= */ 1)) { // swap_duplicate or the save fails
                return Outcome.failed(Errno.ENOMEM, m);
            }
            Pfn page = m.mm(mm).presentAt(va).page();
            if (Mapping.isExclusiveAndPinned(m, page)) { // the page is pinned, so Linux puts the cleared PTE back
                return Outcome.failed(Errno.EBUSY, Mapping.clearAndRestore(m, mm, va));
            }
            SlotId slot = Folios.slot(m, page);
            Pte.Swap swapEntry = new Pte.Swap(slot, m.page(page).exclusive());
            Machine saved = TagSaving.saveTags(m, SaveAt.UNMAP, page, slot); // only if the kernel saves at unmap
            return Outcome.ok(Mapping.replace(saved, mm, va, swapEntry));
        }
    }

    /**
     * Writes an unmapped folio to swap and saves its tags. If no swap entry refers to the folio, it just leaves the
     * swap cache. If saving a page's tags fails (ENOMEM), the tags saved for the earlier pages are freed, and the folio
     * stays dirty in the swap cache. Locks: folio lock.
     *
     * @param tagalloc which allocations for saving the tags fail, in a kernel that saves them at writeback
     */
    @Operation(kernel = "swap_writepage", ends = WORK, text = "{page} is written out")
    public record Writeback(Pfn page, Alloc tagalloc) implements Op, SavesTags {
        @Override
        public Op withTagalloc(Alloc failing) {
            return new Writeback(page, failing);
        }

        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = Guards.isolatedAndUnmapped(m, page, FolioLock.RECLAIM);
            if (rejection != null) {
                return rejection;
            }
            if (!m.folio(page).dirty()) {
                return CLEAN;
            }
            return tagalloc.injects() && !TagSaving.hasTagsToSave(m, page) ? CANNOT_FAIL : null;
        }

        @Override
        public Outcome step(Machine m) {
            if (Folios.swapCount(m, page) == 0) { // no swap entry needs the content
                return Outcome.ok(Release.deleteFromSwapCache(Folios.unlock(m, page), page));
            }
            Pfn failedPage = SwapOutTags.firstPageThatFails(m, page, tagalloc);
            if (failedPage != null) {
                Machine undone = TagSaving.freeTagsSavedBefore(m, failedPage);
                return Outcome.failed(Errno.ENOMEM, Folios.unlock(undone, page));
            }
            // A synchronous device finishes the write in this step, and the folio stays locked. With an asynchronous
            // device the folio is unlocked, and stays under writeback until EndWriteback.
            boolean asynchronous = m.bounds().profile().device() == Device.ASYNC;
            Folio clean = m.folio(page).withDirty(false).withWriteback(asynchronous);
            Machine submitted = m.withFolio(page, asynchronous ? clean.withLock(FolioLock.NONE) : clean);
            return Outcome.ok(SwapOutTags.saveAtWriteback(submitted, page));
        }
    }

    /** An asynchronous swap device completes the write, and the folio is no longer under writeback. */
    @Operation(kernel = "folio_end_writeback", ends = WORK, text = "{page} has been written")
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
     * Frees an unmapped, clean folio, leaving its data in swap. Fails with EBUSY, and unlocks the folio, if anything
     * other than reclaim and the swap cache holds a reference on it. Locks: folio lock.
     *
     * @param busy whether another task holds a transient reference
     */
    @Operation(kernel = "__remove_mapping", ends = WORK, text = "{page} is dropped")
    public record Drop(Pfn page, boolean busy) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = Guards.isolatedAndUnmapped(m, page, FolioLock.RECLAIM);
            if (rejection != null) {
                return rejection;
            }
            return m.folio(page).dirty() ? DIRTY : null;
        }

        @Override
        public Outcome step(Machine m) {
            if (busy || m.references(page) > Folios.expectedReferences(m.folio(page))) {
                return Outcome.failed(Errno.EBUSY, Folios.unlock(m, page));
            }
            return Outcome.ok(Folios.removeFromSwapCache(m, page));
        }
    }

    /** Reclaim gives up on the page and unlocks it. */
    @Operation(kernel = "folio_putback_lru", ends = WORK, text = "reclaim lets go of {page}")
    public record Putback(Pfn page) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            return Guards.requireIsolatedBy(m, page, FolioLock.RECLAIM);
        }

        @Override
        public Outcome step(Machine m) {
            return Outcome.ok(Folios.unlock(m, page));
        }
    }
}
