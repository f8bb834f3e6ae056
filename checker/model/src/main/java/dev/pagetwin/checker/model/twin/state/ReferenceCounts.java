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
 * swap count of each slot, and the users of each block of dynamic tag storage. {@link #count(Machine)} fills the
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
    private final int[] references;

    private final int[] mappings;
    private final int[] users;

    /** For each frame, the first frame of its tag storage block, or {@link #NONE}. */
    private final int[] blocks;

    /** At the first frame of each tag storage block, the number of pages that have reserved it. */
    private final int[] storageUsers;

    private final BitSet blockStarts = new BitSet();

    /** All frames if the machine has dynamic tag storage, and otherwise empty. */
    private final List<Pfn> managed;

    public ReferenceCounts(Bounds bounds) {
        pages = bounds.pfns();
        slots = bounds.slotIds();
        vas = bounds.vaIds().toArray(Va[]::new);
        heads = new int[pages.size()];
        references = new int[pages.size()];
        mappings = new int[pages.size()];
        users = new int[slots.size()];
        blocks = new int[pages.size()];
        storageUsers = new int[pages.size()];
        // The layout of tag storage never changes, so the state at boot shows it.
        Machine m = Machine.boot(bounds);
        boolean hasDynamicTagStorage = m.managed();
        for (Pfn page : pages) {
            // block() is the block that stores a data page's tags. blockAround() is the block that contains a frame.
            boolean hasStorageBlock = hasDynamicTagStorage && m.taggable(page);
            blocks[page.index()] = hasStorageBlock ? m.block(page).index() : NONE;
            blockStarts.set(page.index(), Objects.equals(page, m.blockAround(page)));
        }
        managed = hasDynamicTagStorage ? pages : List.of();
    }

    int references(int page) {
        return references[heads[page]];
    }

    int mappings(int page) {
        return mappings[page];
    }

    int users(int slot) {
        return users[slot];
    }

    int storageUsers(int block) {
        return storageUsers[block];
    }

    /** Whether the frame is the first of a tag storage block. */
    boolean beginsBlock(Pfn frame) {
        return blockStarts.get(frame.index());
    }

    /** All frames if the machine has dynamic tag storage, and otherwise empty. */
    List<Pfn> managed() {
        return managed;
    }

    /** The counts as a {@link Accounting} with no leaked tags. */
    public Accounting accounting() {
        return new Accounting(
                IdMap.of(pages, id -> references(id.index())),
                IdMap.of(pages, id -> mappings[id.index()]),
                IdMap.of(slots, id -> users[id.index()]),
                IdMap.of(managed, id -> beginsBlock(id) ? storageUsers[id.index()] : null),
                /* leakedTags= */ List.of());
    }

    /** Recomputes all counts for a state. */
    public void count(Machine m) {
        Arrays.fill(references, 0);
        Arrays.fill(mappings, 0);
        Arrays.fill(users, 0);
        Arrays.fill(storageUsers, 0);
        for (int i = 0; i < heads.length; i++) {
            heads[i] = i;
            if (blocks[i] != NONE && m.page(Pfn.of(i)).reserved()) {
                storageUsers[blocks[i]]++;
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
            references[head.index()] += folio.pages();
        }
        if (folio.locked()) {
            references[head.index()]++;
        }
    }

    private void countFileEntry(FileEntry entry) {
        if (entry instanceof FileEntry.Resident resident) {
            references[heads[resident.page().index()]]++;
        } else if (entry instanceof FileEntry.Swapped swapped) {
            users[swapped.slot().index()]++;
        }
    }

    private void countProcess(Mm mm) {
        for (Va va : vas) {
            Pte pte = mm.ptes().get(va);
            if (pte instanceof Pte.Present present) {
                mappings[present.page().index()]++;
                references[heads[present.page().index()]]++;
            } else if (pte instanceof Pte.Swap swap) {
                users[swap.slot().index()]++;
            }
            PinnedPage pin = mm.pins().get(va);
            if (pin != null) {
                references[heads[pin.page().index()]]++;
            }
            Leaf pmdMapping = mm.leaves().get(va);
            if (pmdMapping != null && pte instanceof Pte.Present present) {
                // A PMD mapping holds only one reference. The code above counts one for each of its pages, so take the
                // surplus off.
                references[heads[present.page().index()]] -= pmdMapping.pages() - 1;
            }
        }
        // A call in progress may hold references too.
        Call call = mm.call();
        for (int i = 0; call != null && i < heads.length; i++) {
            references[heads[i]] += call.references(pages.get(i));
        }
    }
}
