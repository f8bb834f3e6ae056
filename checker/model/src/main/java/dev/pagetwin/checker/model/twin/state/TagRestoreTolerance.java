package dev.pagetwin.checker.model.twin.state;

import dev.pagetwin.impl.KernelView;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import java.util.Objects;

/**
 * After a read from swap, the implementation may restore a page's tags earlier or later than the specification. That is
 * harmless as long as no program can see the page. It must have its tags when the fault sets its PTE.
 */
final class TagRestoreTolerance {
    private TagRestoreTolerance() {}

    static boolean excuses(KernelView view, Pfn id, Page page, Machine spec) {
        Page specified = spec.page(id);
        if (page.tagged() && !specified.tagged()) {
            boolean isAllocatedButUnmapped = view.mapcount(id.index()) == 0 && !spec.free(id);
            return isAllocatedButUnmapped && mayHaveTagsEarly(id, page, spec);
        }
        // Missing tags are harmless only after a swap fault has freed the slot, and before it sets the PTE.
        return !page.tagged() && specified.tagged() && spec.installs(id);
    }

    private static boolean mayHaveTagsEarly(Pfn id, Page page, Machine spec) {
        SlotId slot = spec.slotOf(swapCacheHolder(id, spec));
        if (slot == null) {
            return willBeDroppedByFault(id, spec);
        }
        // The page is in the swap cache. It may have the tags that were saved for its slot at swap-out.
        return page.tags().equals(spec.tagStore().saved().get(slot));
    }

    /** A fault drops a page that has left the swap cache, so its tags do not matter, unless it bypasses the cache. */
    private static boolean willBeDroppedByFault(Pfn id, Machine spec) {
        return spec.mms()
                .any(mm -> mm.call() instanceof Call.SwappingIn swapIn
                        && !swapIn.bypass()
                        && Objects.equals(id, swapIn.page()));
    }

    /**
     * A migration's source holds the swap cache entry until {@code folio_migrate_mapping}, and then its destination.
     */
    private static Pfn swapCacheHolder(Pfn id, Machine spec) {
        if (spec.folio(id).moved()) {
            // The page is the source of a migration that is committed.
            return spec.migrationTarget(id);
        }
        // If the page is the destination of a migration that is not committed yet, the source still has the entry.
        Pfn head = spec.head(id);
        Pfn source = spec.folios()
                .first(folio -> folio.copyUncommitted() && folio.destination().equals(head));
        return source == null ? id : source.plus(id.index() - head.index());
    }
}
