package dev.pagetwin.spec.refinement;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.TagState;
import dev.pagetwin.spec.state.IdMap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Decides whether a design differs only in allowed ways from the specification, which describes arm64's mechanism. A
 * design is free to choose:
 *
 * <ol>
 *   <li>how often saving tags allocates, and whether its store of saved tags can be full ({@link TagSaveFailures});
 *   <li>when a page gets its tags, {@code PG_mte_tagged} and tag storage, and which tags to save;
 *   <li>what free frames hold ({@link #withoutFreeTags});
 *   <li>where the tags of a page are while it is swapped or migrated, and which lock guards them
 *       ({@link ToleratedViolations});
 *   <li>which PTEs of a contpte block get the dirty bit of a racing store ({@link SpreadDirtyBit}).
 * </ol>
 *
 * <p>After each step the specification copies these choices into its own state. It still knows what programs stored, so
 * its invariants catch a lost tag. Any other difference breaks a {@link DesignPromise}.
 */
public final class Refinement {
    private Refinement() {}

    /** The promise that the design's state breaks, or null if the state differs only by the allowed choices. */
    public static @Nullable DesignPromise promiseBrokenByState(Machine specified, Machine design) {
        Machine allowed = design == specified ? design : withChoicesOfDesign(specified, design);
        if (allowed.equals(design)) {
            return null;
        }
        boolean ptesDiffer = allowed.mms().keys().stream()
                .anyMatch(mm -> design.alive(mm)
                        && !allowed.mm(mm).ptes().equals(design.mm(mm).ptes()));
        return ptesDiffer ? DesignPromise.PAGE_TABLES : DesignPromise.CORE_MM; // CORE_MM: any other difference
    }

    private static Machine withChoicesOfDesign(Machine specified, Machine design) {
        IdMap<Pfn, Page> pages =
                IdMap.of(specified.bounds().pfns(), pfn -> withTagsAndStorageOf(design.page(pfn), specified.page(pfn)));
        Machine withDesignsTags = new Machine(
                specified.bounds(),
                specified.mms(),
                specified.file(),
                specified.folios(),
                pages,
                specified.slots(),
                design.tagStore(),
                specified.devices());
        return withWaitingPtesOf(design, withDesignsTags);
    }

    /**
     * A design may reserve the memory for a page's tags later than arm64 does. Until then the design's PTE waits: it is
     * {@code PROT_NONE}. Where the specification's PTE gives access to the tags instead, this makes it wait too.
     */
    private static Machine withWaitingPtesOf(Machine design, Machine specified) {
        Machine out = specified;
        for (MmId mm : specified.mms().keys()) {
            for (Va va : specified.mm(mm).ptes().keys()) {
                Pte.Present entry = specified.mm(mm).present(va);
                Pte.Present designPte = design.alive(mm) ? design.mm(mm).present(va) : null;
                boolean designWaits = designPte != null && designPte.waits() && !design.hasStorage(designPte.page());
                if (designWaits && entry != null && entry.exposesTags()) {
                    out = out.withPte(mm, va, entry.waiting());
                }
            }
        }
        return out;
    }

    private static Page withTagsAndStorageOf(Page designPage, Page page) {
        return withTagsOf(designPage, page).withReserved(designPage.reserved());
    }

    public static Page withTagsOf(Page designPage, Page page) {
        return designPage.tagged() ? page.withTags(designPage.tags()) : page.withoutTags(designPage.tagState());
    }

    /** The design's state without the tags and tag flags of free frames. A design may reset these at allocation. */
    public static Machine withoutFreeTags(Machine design) {
        Machine out = design;
        for (Pfn pfn : design.bounds().pfns()) {
            if (design.free(pfn) && design.page(pfn).tagState() != TagState.UNTAGGED) {
                out = out.withPage(pfn, design.page(pfn).withoutTags(TagState.UNTAGGED));
            }
        }
        return out;
    }

    /**
     * Whether a search may pass although it never reaches this operation under a design. For example, KSM does not
     * merge tagged pages, so it never merges under a design that tags every page.
     */
    public static boolean isOptionalOperation(String operation) {
        return Set.of("mprotect.clear-tags", "tag-init", "ksm.merge", "ksm.merge-zero", "zero-page.remap")
                .contains(operation);
    }
}
