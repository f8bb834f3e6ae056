package dev.pagetwin.spec.op.shared;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Profile.Claim;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import java.util.Objects;

/**
 * Helpers for dynamic tag storage in page allocation and PTE installation. The tags of a page live in a fixed
 * <em>block</em> of memory, which may hold ordinary data until it is reserved for tags. If {@code m.managed()} is
 * false, every page always has its tag storage.
 */
public final class TagStorageUse {
    private TagStorageUse() {}

    /**
     * {@code alloc_pages}: allocates a folio. A tagged one also gets tag storage if that needs no waiting: none of its
     * blocks holds data or is being reserved.
     */
    public static Machine allocateFolio(Machine m, Pfn page, Folio folio, boolean tagged) {
        Machine out = m.withFolio(page, folio);
        return tagged && m.managed() && canReserveNow(out, page) ? out.withStorage(page) : out;
    }

    private static boolean canReserveNow(Machine m, Pfn page) {
        return m.bounds().profile().claim() != Claim.ALWAYS
                && m.blocks(page).stream()
                        .allMatch(block -> holdsTags(m, block) || (!m.claimed(block) && m.empty(block)));
    }

    private static boolean holdsTags(Machine m, Pfn block) {
        return !m.users(block).isEmpty();
    }

    /** The PTE to install: fault-on-access if it would expose tags of a page without tag storage. */
    public static Pte.Present withStorageCheck(Machine m, Pte.Present entry) {
        return entry.exposesTags() && !m.hasStorage(entry.page()) ? entry.waiting() : entry;
    }

    /** Whether installing the PTE requires initialising the page's tags. */
    public static boolean needsTagInit(Machine m, Pte.Present entry) {
        return entry.exposesTags()
                && m.hasStorage(entry.page())
                && !m.page(entry.page()).tagged();
    }

    /**
     * Whether the migration destination must be taggable: the folio has tags or tag storage, or belongs to a
     * tagged VMA. Without the last case a page could migrate between untaggable frames forever.
     */
    public static boolean needsTaggableDestination(Machine m, Pfn page) {
        return m.managed()
                && m.pagesOf(page).stream()
                        .anyMatch(subpage ->
                                m.page(subpage).tagged() || m.page(subpage).reserved() || inTaggedVma(m, subpage));
    }

    private static boolean inTaggedVma(Machine m, Pfn page) {
        return m.mms()
                .any(mm -> mm.vmas().keys().stream()
                        .anyMatch(va -> mm.vmas().at(va).mte() && Objects.equals(page, mm.page(va))));
    }
}
