package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Tags;
import java.util.BitSet;
import java.util.List;

/**
 * Checks that the fields in which the model keeps a page's tags fit together. The invariant describes how arm64 keeps
 * tags, so another design for saving tags need not satisfy it.
 */
final class TagStateInvariants {
    static final List<Invariant> ALL = List.of(Invariant.named("TagStateIsWellFormed")
            .says(
                    "Only tagged pages hold tags, only taggable pages reserve storage, and a clean swap cache page has its tags saved.")
            .onKernels(StructureInvariants.MODEL_ONLY)
            .checkedBy((m, _, checks) -> checkPages(m, checks)));

    private TagStateInvariants() {}

    private static void checkPages(Machine m, Checks checks) {
        BitSet dirtyPages = FolioQueries.dirtyPages(m);
        m.pages().forEach((pfn, page) -> {
            SlotId slot = m.slotOf(pfn);
            if (!page.tagged()) {
                checks.expect(page.tags().isZero(), pfn);
            } else if (slot != null && !dirtyPages.get(pfn.index()) && needsSavedTags(m, pfn, slot)) {
                Tags saved = m.tagStore().saved().get(slot); // all-zero tags need not be saved
                checks.expect(saved == null ? page.tags().isZero() : page.tags().equals(saved), pfn);
            }
            if (page.reserved()) {
                checks.expect(canPagesReserveStorage(m) && m.taggable(pfn), pfn);
            }
        });
    }

    /**
     * Whether a clean swap cache page must have its tags saved. That is so whenever a swap entry refers to its slot.
     * If the kernel saves tags at writeback, it is also so while the page is mapped. Other pages may lack saved tags:
     * a kernel that saves tags at unmap never saves the pages of a large folio that the program had already unmapped.
     */
    private static boolean needsSavedTags(Machine m, Pfn page, SlotId slot) {
        boolean savesAtWriteback = m.bounds().profile().save() == Profile.SaveAt.WRITEBACK;
        return m.users(slot) > 0 || (savesAtWriteback && m.mappings(page) > 0);
    }

    /** A page reserves RAM for its tags only if the kernel manages that RAM, and has not set it all aside at boot. */
    private static boolean canPagesReserveStorage(Machine m) {
        return m.managed() && m.bounds().profile().claim() != Profile.Claim.ALWAYS;
    }
}
