package dev.pagetwin.spec.op.shared;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Profile.SaveAt;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import java.util.List;

/** Saves the tags of a page that is swapped out. The profile says when: at unmap or at writeback. */
public final class TagSaving {
    private TagSaving() {}

    public static boolean savesTagsAt(Machine m, SaveAt site, Pfn page) {
        return m.bounds().profile().save() == site && m.page(page).tagged();
    }

    public static Machine saveTags(Machine m, SaveAt site, Pfn page, SlotId slot) {
        return savesTagsAt(m, site, page) ? m.withTagStore(m.tagStore().save(slot, m.page(page))) : m;
    }

    public static List<Pfn> taggedPages(Machine m, Pfn page) {
        return m.pagesOf(page).stream()
                .filter(subpage -> m.page(subpage).tagged())
                .toList();
    }

    /**
     * The rollback in {@code arch_prepare_to_swap}. Saving has failed for the page {@code failed}, so this frees the
     * tags that were already saved for the earlier pages of its folio.
     */
    public static Machine freeTagsSavedBefore(Machine m, Pfn failed) {
        Machine out = m;
        int indexInFolio = failed.index() - m.head(failed).index();
        for (Pfn earlier : m.pagesOf(failed).subList(0, indexInFolio)) {
            out = out.withTagStore(out.tagStore().invalidate(Folios.slot(m, earlier)));
        }
        return out;
    }

    /** Whether writeback saves any tags of the folio. It saves none if no swap entry refers to the folio any more. */
    public static boolean hasTagsToSave(Machine m, Pfn page) {
        return m.pagesOf(page).stream().anyMatch(subpage -> savesTagsAt(m, SaveAt.WRITEBACK, subpage))
                && Folios.swapCount(m, page) > 0;
    }
}
