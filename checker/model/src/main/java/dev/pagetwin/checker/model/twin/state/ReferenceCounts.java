package dev.pagetwin.checker.model.twin.state;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.FileEntry;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.IdMap;
import dev.pagetwin.spec.state.Leaf;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.PinnedPage;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;

/**
 * Computes the reference counts that a kernel should have in a given state: the refcount and mapcount of each page, the
 * swap count of each slot, and the users of each block of dynamic tag storage. {@link #recomputeFor(Machine)} fills the
 * arrays, and the other methods read them.
 *
 * <p>{@link Accounting#of} defines the same counts, but walks the state once for each counter. This class needs one
 * pass for all. {@code FastComparisonTest} checks that the two agree.
 */
public final class ReferenceCounts {
    private static final int NONE = -1;

    private final List<Pfn> pages;
    private final List<SlotId> slots;
    private final Va[] vas;

    /** For each frame, the head frame of its folio. */
    private final int[] heads;

    /** The refcount of each folio, stored at its head frame. */
    private final int[] refcounts;

    private final int[] mapcounts;
    private final int[] swapCounts;

    /** For each frame, the first frame of its tag storage block, or {@link #NONE}. */
    private final int[] storageBlockOfFrame;

    /** At the first frame of each tag storage block, the number of pages that have reserved it. */
    private final int[] storageUsers;

    private final BitSet blockStarts = new BitSet();

    /** All frames if the machine has dynamic tag storage, and otherwise empty. */
    private final List<Pfn> framesWithDynamicStorage;

    public ReferenceCounts(Bounds bounds) {
        pages = bounds.pfns();
        slots = bounds.slotIds();
        vas = bounds.vaIds().toArray(Va[]::new);
        heads = new int[pages.size()];
        refcounts = new int[pages.size()];
        mapcounts = new int[pages.size()];
        swapCounts = new int[slots.size()];
        storageBlockOfFrame = new int[pages.size()];
        storageUsers = new int[pages.size()];
        // The layout of tag storage never changes, so the state at boot shows it.
        Machine m = Machine.boot(bounds);
        boolean hasDynamicTagStorage = m.managed();
        for (Pfn page : pages) {
            // block() is the block that stores a data page's tags. blockAround() is the block that contains a frame.
            boolean hasStorageBlock = hasDynamicTagStorage && m.taggable(page);
            storageBlockOfFrame[page.index()] = hasStorageBlock ? m.block(page).index() : NONE;
            blockStarts.set(page.index(), Objects.equals(page, m.blockAround(page)));
        }
        framesWithDynamicStorage = hasDynamicTagStorage ? pages : List.of();
    }

    int refcount(int page) {
        return refcounts[heads[page]];
    }

    int mapcount(int page) {
        return mapcounts[page];
    }

    int swapCount(int slot) {
        return swapCounts[slot];
    }

    int storageUsers(int block) {
        return storageUsers[block];
    }

    /** Whether the frame is the first of a tag storage block. */
    boolean beginsBlock(Pfn frame) {
        return blockStarts.get(frame.index());
    }

    /** All frames if the machine has dynamic tag storage, and otherwise empty. */
    List<Pfn> framesWithDynamicStorage() {
        return framesWithDynamicStorage;
    }

    /** The counts as a {@link Accounting} with no leaked tags. */
    public Accounting accounting() {
        return new Accounting(
                IdMap.of(pages, id -> refcount(id.index())),
                IdMap.of(pages, id -> mapcounts[id.index()]),
                IdMap.of(slots, id -> swapCounts[id.index()]),
                IdMap.of(framesWithDynamicStorage, id -> beginsBlock(id) ? storageUsers[id.index()] : null),
                /* leakedTags= */ List.of());
    }

    /** Recomputes all counts for a state. */
    public void recomputeFor(Machine m) {
        Arrays.fill(refcounts, 0);
        Arrays.fill(mapcounts, 0);
        Arrays.fill(swapCounts, 0);
        Arrays.fill(storageUsers, 0);
        for (int i = 0; i < heads.length; i++) {
            heads[i] = i;
            if (storageBlockOfFrame[i] != NONE && m.page(Pfn.of(i)).reserved()) {
                storageUsers[storageBlockOfFrame[i]]++;
            }
        }
        m.folios().forEach(this::countFolio);
        m.file().entries().forEach((offset, entry) -> countFileEntry(entry));
        m.mms().forEach((id, mm) -> countProcess(mm));
    }

    private void countFolio(Pfn head, Folio folio) {
        Arrays.fill(heads, head.index(), head.index() + folio.pages(), head.index());
        // The swap cache holds one reference for each page, and whoever has locked the folio holds one.
        if (folio.cached()) {
            refcounts[head.index()] += folio.pages();
        }
        if (folio.locked()) {
            refcounts[head.index()]++;
        }
    }

    private void countFileEntry(FileEntry entry) {
        if (entry instanceof FileEntry.Resident resident) {
            refcounts[heads[resident.page().index()]]++;
        } else if (entry instanceof FileEntry.Swapped swapped) {
            swapCounts[swapped.slot().index()]++;
        }
    }

    private void countProcess(Mm mm) {
        for (Va va : vas) {
            Pte pte = mm.ptes().get(va);
            if (pte instanceof Pte.Present present) {
                mapcounts[present.page().index()]++;
                refcounts[heads[present.page().index()]]++;
            } else if (pte instanceof Pte.Swap swap) {
                swapCounts[swap.slot().index()]++;
            }
            PinnedPage pin = mm.pins().get(va);
            if (pin != null) {
                refcounts[heads[pin.page().index()]]++;
            }
            Leaf pmdMapping = mm.leaves().get(va);
            if (pmdMapping != null && pte instanceof Pte.Present present) {
                // A PMD mapping holds only one reference. The code above counts one for each of its pages, so take the
                // surplus off.
                refcounts[heads[present.page().index()]] -= pmdMapping.pages() - 1;
            }
        }
        // A call in progress may hold references too.
        Call call = mm.call();
        for (int i = 0; call != null && i < heads.length; i++) {
            refcounts[heads[i]] += call.references(pages.get(i));
        }
    }
}
