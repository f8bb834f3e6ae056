package dev.pagetwin.spec.op.swap;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Profile.SaveAt;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.shared.Folios;
import dev.pagetwin.spec.op.shared.TagSaving;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Saves the memory tags of a folio that {@link Reclaim} swaps out. The kernel's configuration says when: arm64 saves
 * them at writeback, and SPARC when it unmaps a PTE.
 */
final class SwapOutTags {
    private SwapOutTags() {}

    /** Whether unmapping this PTE must save the tags of its page, and so can fail for lack of memory. */
    static boolean areSavedByUnmapping(Machine m, Pte.Present entry) {
        // SPARC (the option scrub) saves tags only for a tagged PTE. Reclaim.Unmap saves them for an untagged one too.
        boolean savesForPte = entry.tagged() || !m.bounds().profile().scrub();
        return TagSaving.savesTagsAt(m, SaveAt.UNMAP, entry.page()) && savesForPte;
    }

    /** Saves the tags of each tagged page of the folio. Does nothing in a kernel that saves them at unmap. */
    static Machine saveAtWriteback(Machine m, Pfn page) {
        Machine out = m;
        for (Pfn subpage : m.pagesOf(page)) {
            out = TagSaving.saveTags(out, SaveAt.WRITEBACK, subpage, Folios.slot(m, subpage));
        }
        return out;
    }

    /**
     * The page of the folio whose tags cannot be saved, or null if all can. Saving makes one allocation for each tagged
     * page, and {@code tagalloc} says which allocations fail.
     */
    static @Nullable Pfn firstPageThatFails(Machine m, Pfn page, Op.Alloc tagalloc) {
        List<Pfn> tagged = TagSaving.taggedPages(m, page);
        return tagalloc.failsAmong(tagged.size()) ? tagged.get(tagalloc.nth() - 1) : null;
    }
}
