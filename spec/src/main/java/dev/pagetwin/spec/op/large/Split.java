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
 * @param page a page of the folio; in an uneven split, the one that ends up in the smallest folio
 * @param busy whether another task holds a transient reference
 * @param into the new order; never 1, which only exists in scaled-down presets
 * @param uneven whether the folio is halved, and then the half with the page, down to that order ({@code folio_split});
 *     the other halves stay whole
 */
@Operation(kernel = "__split_huge_page", text = "the folio of {page} is split")
public record Split(Pfn page, boolean busy, int into, boolean uneven) implements Op {
    /** A split into single pages. */
    public Split(Pfn page, boolean busy) {
        this(page, busy, 0, /* uneven= */ false);
    }

    @Override
    public @Nullable Rejection guard(Machine m) {
        Rejection rejection = Guards.isolated(m, page, FolioLock.MIGRATION);
        if (rejection != null) {
            return rejection;
        }
        Folio folio = m.folio(page);
        if (folio.to() != null) {
            return COPIED;
        }
        if (folio.order() <= into) {
            return NOT_LARGE;
        }
        if (folio.cached() && (into > 0 || uneven)) {
            return CACHED;
        }
        if (Folios.mappings(m, page) > 0) {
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
            // Only the head page of each new folio gets an entry.
            if (Bounds.aligned(subpage.index(), order, m.bounds().pages())) {
                Folio piece =
                        new Folio(order, folio.lock(), null, folio.dirty(), /* writeback= */ false, m.slotOf(subpage));
                out = out.withFolio(subpage, piece.withLazyFree(folio.lazyFree()));
            }
        }
        return Outcome.ok(out);
    }

    /** The order of the page's new folio; in an uneven split it depends on the distance from the target. */
    private int newOrderOf(Pfn subpage) {
        // The highest bit in which the two frames differ is the order of the half that parts them.
        int halfOrder = Integer.SIZE - 1 - Integer.numberOfLeadingZeros(subpage.index() ^ page.index());
        return uneven && halfOrder > Math.max(into, 1) ? halfOrder : into;
    }
}
