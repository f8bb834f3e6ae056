package dev.pagetwin.checker.model.twin.state;

import dev.pagetwin.impl.KernelView;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import java.util.Objects;

/**
 * Decides whether a page's tags differ from the specification's only because of timing. After a page was read from
 * swap, the implementation may restore its tags earlier or later than the specification. That is harmless as long as no
 * program can see the page. The page must have its tags when the fault sets its PTE.
 *
 * <p>Throughout, {@code page} is the implementation's content of the frame {@code id}, and {@code spec} is the
 * specification's state.
 */
final class TagRestoreTolerance {
    private TagRestoreTolerance() {}

    /** Whether the page has its tags early, or will get them late, in a harmless way. */
    static boolean excuses(KernelView view, Pfn id, Page page, Machine spec) {
        Page specified = spec.page(id);
        if (page.tagged() && !specified.tagged()) {
            boolean isAllocatedButUnmapped = view.mapcount(id.index()) == 0 && !spec.free(id);
            return isAllocatedButUnmapped && mayHaveTagsEarly(id, page, spec);
        }
        // Missing tags are harmless only after a swap fault has freed the slot, and before it sets the PTE.
        return !page.tagged() && specified.tagged() && spec.installs(id);
    }

    /** Whether an unmapped page may have tags that the specification has not restored yet. */
    private static boolean mayHaveTagsEarly(Pfn id, Page page, Machine spec) {
        SlotId slot = spec.slotOf(swapCacheHolder(id, spec));
        if (slot == null) {
            return willBeDroppedByFault(id, spec);
        }
        // The page is in the swap cache. It may have the tags that were saved for its slot at swap-out.
        return page.tags().equals(spec.tagStore().saved().get(slot));
    }

    /**
     * Whether a swap fault still holds this page, which has left the swap cache. The fault will drop the page without
     * mapping it, so its tags do not matter. A fault that bypasses the swap cache does not count: it will map its page.
     */
    private static boolean willBeDroppedByFault(Pfn id, Machine spec) {
        return spec.mms()
                .any(mm -> mm.call() instanceof Call.SwappingIn swapIn
                        && !swapIn.bypass()
                        && Objects.equals(id, swapIn.page()));
    }

    /**
     * Returns the page that holds this page's entry in the swap cache, if there is an entry. That is the page itself,
     * except during a migration. The source of a migration holds the entry until the migration is committed
     * ({@code folio_migrate_mapping}). From then on, the destination holds it.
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
