package dev.pagetwin.spec.op.shared;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Profile.Claim;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import java.util.Objects;

/** Helpers for page allocation and PTE installation under dynamic tag storage. */
public final class TagStorageUse {
    private TagStorageUse() {}

    /**
     * {@code alloc_pages}: allocates a folio. If it is to be {@code tagged}, also reserves its tag storage, provided
     * that this needs no waiting.
     */
    public static Machine allocateFolio(Machine m, Pfn page, Folio folio, boolean tagged) {
        Machine out = m.withFolio(page, folio);
        return tagged && m.managed() && canReserveNow(out, page) ? out.withStorage(page) : out;
    }

    private static boolean canReserveNow(Machine m, Pfn page) {
        // If all tag storage is set aside at boot, there is nothing to reserve.
        boolean isSetAsideAtBoot = m.bounds().profile().claim() == Claim.ALWAYS;
        return !isSetAsideAtBoot && m.blocks(page).stream().allMatch(block -> isReadyForTags(m, block));
    }

    /** Whether the block holds tags already, or else holds no data and is not being reserved by another task. */
    private static boolean isReadyForTags(Machine m, Pfn block) {
        boolean holdsTags = !m.users(block).isEmpty();
        return holdsTags || (!m.claimed(block) && m.empty(block));
    }

    /**
     * Makes a PTE that would expose the tags of a page without tag storage {@code PROT_NONE}, so that the next access
     * faults and reserves the storage.
     */
    public static Pte.Present withStorageCheck(Machine m, Pte.Present entry) {
        return entry.exposesTags() && !m.hasStorage(entry.page()) ? entry.waiting() : entry;
    }

    public static boolean needsTagInit(Machine m, Pte.Present entry) {
        return entry.exposesTags()
                && m.hasStorage(entry.page())
                && !m.page(entry.page()).tagged();
    }

    /**
     * Whether the folio must migrate to frames that can have tags. Under dynamic tag storage, not all frames can. The
     * folio needs such frames if it has tags, has reserved tag storage, or belongs to a tagged VMA. Without the last
     * rule, a page that is migrated in order to get tags could move from one untaggable frame to another forever.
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
