package dev.pagetwin.spec.op.large;

import static dev.pagetwin.spec.id.Rejection.*;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.Folios;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.op.shared.PmdMappings;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.Pfn;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Splits a large folio: on request, for lack of contiguous swap slots, or after a partial unmap. It is first isolated
 * and unmapped as for migration ({@code unmap_folio}); {@code migrate.remap} and {@code migrate.finish} follow
 * ({@code remap_page}), also after EAGAIN. Each page keeps its data, tags, {@code PG_mte_tagged} and slot. Locks: folio
 * lock, references frozen.
 *
 * @param page a page of the folio
 * @param busy whether another task briefly holds a reference, which makes the split fail with EAGAIN
 * @param into the order of the new folios. Never 1, because Linux has no anonymous folios of order 1
 * @param uneven false to split the whole folio into pieces of order {@code into}. True to halve it repeatedly
 *     ({@code folio_split}): only the half that contains {@code page} is split further, down to order {@code into}
 */
@Operation(kernel = "__split_huge_page", text = "the folio of {page} is split")
public record Split(Pfn page, boolean busy, int into, boolean uneven) implements Op {
    // Migration's steps isolate and unmap the folio beforehand. Afterwards they remap and unlock it, even if the split
    // has failed.

    public Split(Pfn page, boolean busy) {
        this(page, busy, /* into= */ 0, /* uneven= */ false);
    }

    @Override
    public @Nullable Rejection guard(Machine m) {
        Rejection rejection = Guards.requireIsolatedBy(m, page, FolioLock.MIGRATION);
        if (rejection != null) {
            return rejection;
        }
        Folio folio = m.folio(page);
        if (folio.to() != null) { // a real migration has already allocated a destination
            return COPIED;
        }
        if (folio.order() <= into) {
            return NOT_LARGE;
        }
        if (folio.cached() && (into > 0 || uneven)) { // a folio in the swap cache splits only evenly, into single pages
            return CACHED;
        }
        if (Folios.mappingReferences(m, page) > 0) {
            return STILL_MAPPED;
        }
        return PmdMappings.anyRefersTo(m, page) ? PMD_MAPPED : null;
    }

    @Override
    public Outcome step(Machine m) {
        Folio folio = m.folio(page);
        if (busy || m.references(page) > Folios.expectedReferences(folio)) {
            return Outcome.failed(Errno.EAGAIN, m);
        }
        Machine out = m;
        for (Pfn subpage : m.pagesOf(page)) {
            int order = newOrderOf(subpage);
            boolean isHeadOfNewFolio =
                    Bounds.aligned(subpage.index(), order, m.bounds().pages());
            if (isHeadOfNewFolio) {
                Folio piece = new Folio(
                        order, folio.lock(), /* to= */ null, folio.dirty(), /* writeback= */ false, m.slotOf(subpage));
                out = out.withFolio(subpage, piece.withLazyFree(folio.lazyFree()));
            }
        }
        return Outcome.ok(out);
    }

    /**
     * The order of the new folio that contains {@code subpage}. For example, split frames 0 to 15 unevenly into order 0
     * at frame 0. Then frames 8 to 15 have order 3, and frames 4 to 7 have order 2. Frames 2 and 3 would have order 1,
     * which does not exist, so they get order 0, like frames 0 and 1.
     */
    private int newOrderOf(Pfn subpage) {
        // Repeated halving separates subpage from page at some point. The two halves then have this order: the position
        // of the highest bit in which the frame numbers differ. It is -1 for page itself.
        int halfOrder = Integer.SIZE - 1 - Integer.numberOfLeadingZeros(subpage.index() ^ page.index());
        return uneven && halfOrder > Math.max(into, 1) ? halfOrder : into;
    }
}
