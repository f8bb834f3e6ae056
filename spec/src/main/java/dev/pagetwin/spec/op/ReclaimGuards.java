package dev.pagetwin.spec.op;

import static dev.pagetwin.spec.id.Rejection.*;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Profile.SaveAt;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op.Alloc;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Preconditions of the {@link Reclaim} steps. */
final class ReclaimGuards {

    private ReclaimGuards() {}

    static @Nullable Rejection isolated(Machine m, Pfn page) {
        return Guards.isolated(m, page, FolioLock.RECLAIM);
    }

    static @Nullable Rejection addToSwap(Machine m, Pfn page, @Nullable SlotId slot) {
        if (m.free(page)) {
            return PAGE_FREE;
        }
        Folio folio = m.folio(page);
        if (folio.locked()) {
            return FOLIO_LOCKED;
        }
        if (folio.cached() || folio.lazyFree()) {
            return folio.cached() ? CACHED : LAZY_FREE;
        }
        if (m.file().holds(page)) {
            return FILE_BACKED;
        }
        if (Folios.mappings(m, page) == 0) {
            return NOT_MAPPED;
        }
        return Folios.pins(m, page) > 0 ? PINNED : Guards.canAllocSlots(m, slot, folio.order());
    }

    static @Nullable Rejection unmap(Machine m, MmId mm, Va va, Alloc dup, Alloc tagalloc) {
        Rejection no = Guards.canUnmapPte(m, mm, va);
        if (no != null) {
            return no;
        }
        Pte.Present entry = m.mm(mm).presentAt(va);
        if (m.folio(entry.page()).lock() != FolioLock.RECLAIM) {
            return NOT_ISOLATED;
        }
        no = Guards.notLocked(m, mm, va, 1);
        if (no != null) {
            return no;
        }
        boolean shown = entry.tagged() || !m.bounds().profile().scrub();
        boolean saves = Folios.savesAt(m, SaveAt.UNMAP, entry.page()) && shown && dup == Alloc.OK;
        return tagalloc == Alloc.FAILS && !saves ? CANNOT_FAIL : null;
    }

    static @Nullable Rejection writeback(Machine m, Pfn page, Alloc tagalloc) {
        Rejection no = isolated(m, page);
        if (no != null) {
            return no;
        }
        if (Folios.mappings(m, page) > 0) {
            return STILL_MAPPED;
        }
        if (!m.folio(page).dirty()) {
            return CLEAN;
        }
        return tagalloc == Alloc.FAILS && !Folios.anyToSave(m, page) ? CANNOT_FAIL : null;
    }

    static @Nullable Rejection drop(Machine m, Pfn page) {
        Rejection no = isolated(m, page);
        if (no != null) {
            return no;
        }
        if (Folios.mappings(m, page) > 0) {
            return STILL_MAPPED;
        }
        return m.folio(page).dirty() ? DIRTY : null;
    }
}
