package dev.pagetwin.impl.rep;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.RepError;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;

/** Compares a frame's counters with a {@link Recount}, and checks that its flags fit together. */
final class FrameCheck {
    private final Core k;
    private final Recount recount;

    FrameCheck(Core k, Recount recount) {
        this.k = k;
        this.recount = recount;
    }

    /** @throws RepError at the frame's first counter, flag or back pointer that disagrees with the rest */
    void check(@PfnNo int pfn) {
        @SlotNo int slot = k.frames.slot(pfn);
        if (!isIndexOrNone(slot, k.geometry.slots())) {
            throw new RepError("pfn " + pfn + ": is cached for a slot that does not exist");
        }
        checkCounters(pfn);
        checkTailPage(pfn);
        checkFreeIfUnreferenced(pfn);
        checkCacheFlags(pfn, slot);
        checkMigration(pfn);
    }

    private static boolean isIndexOrNone(int number, int count) {
        return number >= -1 && number < count;
    }

    private void checkCounters(@PfnNo int pfn) {
        int references = expectedRefcount(pfn);
        if (k.frames.refcount(pfn) != references) {
            throw new RepError(
                    "pfn " + pfn + ": _refcount is " + k.frames.refcount(pfn) + ", references " + references);
        }
        int pins = recount.pins(k.frames.head(pfn));
        if (k.frames.pincount(pfn) != pins) {
            throw new RepError("pfn " + pfn + ": _pincount is " + k.frames.pincount(pfn) + ", pins " + pins);
        }
        int mappings = recount.mappings(pfn);
        if (k.frames.mapcount(pfn) != mappings) {
            throw new RepError("pfn " + pfn + ": _mapcount is " + k.frames.mapcount(pfn) + ", PTEs " + mappings);
        }
    }

    private int expectedRefcount(@PfnNo int pfn) {
        // The swap cache holds one reference for each page of the folio.
        int swapCacheRefs = k.frames.inSwapCache(pfn) ? k.frames.pages(pfn) : 0;
        // Whoever holds the folio's lock also holds a reference.
        int lockHolderRefs = k.frames.locked(pfn) ? 1 : 0;
        return recount.references(k.frames.head(pfn)) + swapCacheRefs + lockHolderRefs;
    }

    private void checkTailPage(@PfnNo int pfn) {
        @PfnNo int head = k.frames.head(pfn);
        boolean isTailPage = head != pfn;
        if (isTailPage && (k.frames.isFree(pfn) || pfn >= head + k.frames.pages(head))) {
            throw new RepError("pfn " + pfn + ": is a free or out-of-range tail page of pfn " + head);
        }
    }

    private void checkFreeIfUnreferenced(@PfnNo int pfn) {
        boolean isReferenced = expectedRefcount(pfn) != 0;
        if (isReferenced && k.frames.isFree(pfn)) {
            throw new RepError("pfn " + pfn + ": is free, but referenced");
        }
        if (!isReferenced && !(k.frames.isFree(pfn) && isCleared(pfn))) {
            throw new RepError("pfn " + pfn + ": has no references, but is not free and cleared");
        }
    }

    /** The MTE flags are not checked. */
    private boolean isCleared(@PfnNo int pfn) {
        return k.frames.data(pfn) == 0
                && !k.frames.locked(pfn)
                && k.frames.migrationTo(pfn) == Ids.NO_PFN
                && !k.frames.dirty(pfn)
                && !k.frames.anonExclusive(pfn)
                && !k.frames.writeback(pfn)
                && !k.frames.lazyFree(pfn)
                && !k.frames.ksm(pfn)
                // If memory for tags is reserved on demand, a free frame must have given its share back.
                && !(k.storage.isDynamic() && k.frames.reserved(pfn));
    }

    private void checkCacheFlags(@PfnNo int pfn, @SlotNo int slot) {
        if (k.frames.inSwapCache(pfn) && k.swap.cachedAt(slot) != pfn) {
            throw new RepError("pfn " + pfn + ": is cached for slot " + slot + ", which does not point back");
        }
        if (k.frames.inSwapCache(pfn) && k.frames.lazyFree(pfn)) {
            throw new RepError("pfn " + pfn + ": is lazily freed, but in the swap cache");
        }
        // PAGEOUT is the lock of a shmem page that reclaim has isolated in the page cache.
        if (k.frames.lock(pfn) == FolioLock.PAGEOUT && !k.cache.holds(pfn)) {
            throw new RepError("pfn " + pfn + ": is under pageout, but not in the page cache");
        }
        if (k.frames.inSwapCache(pfn) && k.cache.holds(pfn)) {
            throw new RepError("pfn " + pfn + ": is in the page cache and in the swap cache");
        }
        boolean underReclaim = k.frames.lock(pfn) == FolioLock.RECLAIM || k.frames.writeback(pfn);
        if (!k.frames.inSwapCache(pfn) && underReclaim) {
            throw new RepError("pfn " + pfn + ": is under reclaim, but not in the swap cache");
        }
    }

    private void checkMigration(@PfnNo int pfn) {
        @PfnNo int to = k.frames.migrationTo(pfn);
        if (!isIndexOrNone(to, k.geometry.frames())) {
            throw new RepError("pfn " + pfn + ": migrates to a frame that does not exist");
        }
        if (to != Ids.NO_PFN && !areLockedForMigration(pfn, to)) {
            throw new RepError("pfn " + pfn + ": migrates to pfn " + to + ", but not both are locked for it");
        }
        if (to == Ids.NO_PFN && k.frames.moved(pfn)) {
            throw new RepError("pfn " + pfn + ": migrated without a destination");
        }
        if (k.frames.lock(pfn) == FolioLock.DESTINATION && countSources(pfn) != 1) {
            throw new RepError("pfn " + pfn + ": is the destination of " + countSources(pfn) + " pages");
        }
    }

    private boolean areLockedForMigration(@PfnNo int source, @PfnNo int destination) {
        return k.frames.lock(source) == FolioLock.MIGRATION && k.frames.lock(destination) == FolioLock.DESTINATION;
    }

    private int countSources(@PfnNo int pfn) {
        int sources = 0;
        for (int i = 0; i < k.geometry.frames(); i++) {
            sources += k.frames.migrationTo(Ids.pfn(i)) == pfn ? 1 : 0;
        }
        return sources;
    }
}
