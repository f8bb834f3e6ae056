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
 * The refcounts, mapcounts, swap counts and block users that a state should have. {@link Accounting#of} defines them,
 * but walks the state once for each. This needs one pass, and {@code FastComparisonTest} checks that the two agree.
 */
public final class ReferenceCounts {
    private static final int NO_BLOCK = -1;

    private final List<Pfn> pages;
    private final List<SlotId> slots;
    private final Va[] vas;

    private final int[] heads;

    /** The refcount of each folio, stored at its head frame. */
    private final int[] refcounts;

    private final int[] mapcounts;
    private final int[] swapCounts;

    /** For each page, the block that would store its tags; {@link #NO_BLOCK} if there is no such block. */
    private final int[] storageBlockOfFrame;

    /** The user count of each block, stored at its first frame. */
    private final int[] storageUsers;

    private final BitSet blockStarts = new BitSet();

    private final List<Pfn> possibleBlockStarts;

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
        for (Pfn page : pages) {
            boolean hasStorageBlock = m.managed() && m.taggable(page);
            int blockWithTagsOfPage = hasStorageBlock ? m.block(page).index() : NO_BLOCK;
            storageBlockOfFrame[page.index()] = blockWithTagsOfPage;
            Pfn blockContainingFrame = m.blockAround(page);
            blockStarts.set(page.index(), Objects.equals(page, blockContainingFrame));
        }
        possibleBlockStarts = m.managed() ? pages : List.of();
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

    boolean beginsBlock(Pfn frame) {
        return blockStarts.get(frame.index());
    }

    /** The frames to search for the start of a block: all of them, or none without dynamic tag storage. */
    List<Pfn> possibleBlockStarts() {
        return possibleBlockStarts;
    }

    /** The counts as an {@link Accounting} with no leaked tags. */
    public Accounting accounting() {
        return new Accounting(
                IdMap.of(pages, id -> refcount(id.index())),
                IdMap.of(pages, id -> mapcounts[id.index()]),
                IdMap.of(slots, id -> swapCounts[id.index()]),
                IdMap.of(possibleBlockStarts, id -> beginsBlock(id) ? storageUsers[id.index()] : null),
                /* leakedTags= */ List.of());
    }

    public void recomputeFor(Machine m) {
        Arrays.fill(refcounts, 0);
        Arrays.fill(mapcounts, 0);
        Arrays.fill(swapCounts, 0);
        Arrays.fill(storageUsers, 0);
        for (int i = 0; i < heads.length; i++) {
            // countFolio() corrects this for the tail pages of large folios.
            heads[i] = i;
            if (storageBlockOfFrame[i] != NO_BLOCK && m.page(Pfn.of(i)).reserved()) {
                storageUsers[storageBlockOfFrame[i]]++;
            }
        }
        m.folios().forEach(this::countFolio);
        m.file().entries().forEach((_, entry) -> countFileEntry(entry));
        m.mms().forEach((_, mm) -> countProcess(mm));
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
        switch (entry) {
            case FileEntry.Resident(Pfn page) -> addToRefcount(page, 1);
            case FileEntry.Swapped(SlotId slot) -> swapCounts[slot.index()]++;
        }
    }

    private void countProcess(Mm mm) {
        for (Va va : vas) {
            Pte pte = mm.ptes().get(va);
            if (pte instanceof Pte.Present present) {
                mapcounts[present.page().index()]++;
                addToRefcount(present.page(), 1);
            } else if (pte instanceof Pte.Swap swap) {
                swapCounts[swap.slot().index()]++;
            }
            PinnedPage pin = mm.pins().get(va);
            if (pin != null) {
                addToRefcount(pin.page(), 1);
            }
            Leaf pmdMapping = mm.leaves().get(va);
            if (pmdMapping != null && pte instanceof Pte.Present present) {
                // A PMD mapping holds only one reference, but the code above has counted one for each of its PTEs.
                addToRefcount(present.page(), -(pmdMapping.pages() - 1));
            }
        }
        // A system call or page fault in progress may hold references too.
        Call call = mm.call();
        if (call != null) {
            for (int i = 0; i < pages.size(); i++) {
                Pfn page = pages.get(i);
                addToRefcount(page, call.references(page));
            }
        }
    }

    private void addToRefcount(Pfn page, int references) {
        refcounts[heads[page.index()]] += references;
    }
}
