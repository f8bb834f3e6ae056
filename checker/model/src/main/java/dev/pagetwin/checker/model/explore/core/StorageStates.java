package dev.pagetwin.checker.model.explore.core;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.core.DynamicTagStorage;
import dev.pagetwin.spec.core.DynamicTagStorage.Block;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import java.util.HashMap;
import java.util.HashSet;

/**
 * Maps a state of the full specification to a state of {@link DynamicTagStorage}, the small specification of dynamic
 * tag storage, here called the <em>core</em>.
 *
 * <p>With dynamic tag storage, the RAM for tags is divided into <em>blocks</em>, each named by its first frame. A block
 * may hold ordinary data until a page <em>reserves</em> it for its tags. The reservation then migrates the data out,
 * and takes the block.
 */
public final class StorageStates {
    private StorageStates() {}

    /**
     * The state of the core that corresponds to a machine. It leaves out the values of tags and data, VMAs, swap, pins,
     * locks, and the retries of a reservation. PTEs matter in only one way: a page counts as tagged if its tags can be
     * read through some PTE.
     */
    public static DynamicTagStorage coreViewOf(Machine m) {
        DynamicTagStorage core = new DynamicTagStorage(
                /* tagsIn= */ new HashMap<>(),
                /* partOf= */ new HashMap<>(),
                /* allocated= */ new HashSet<>(),
                /* tagBlocks= */ new HashSet<>(),
                /* reserving= */ new HashSet<>(),
                /* reserved= */ new HashSet<>(),
                /* tagged= */ new HashSet<>(),
                /* parked= */ new HashSet<>());
        for (Pfn page : m.bounds().pfns()) {
            addLayout(core, m, page);
            addPage(core, m, page);
        }
        m.mms()
                .forEach((_, mm) -> mm.ptes().forEach((_, pte) -> {
                    if (pte instanceof Pte.Present present && present.exposesTags()) {
                        core.tagged().add(present.page());
                    }
                }));
        Call.Reserving reservationInProgress = m.claim();
        if (reservationInProgress != null) {
            Pfn folio = reservationInProgress.page();
            core.reserving().addAll(m.pagesOf(folio));
            // The core's tagBlocks are the blocks that have been taken for tags. Each block of the folio counts as
            // taken once it holds no data, even if the reservation has not reached it yet.
            for (Pfn block : m.blocks(folio)) {
                if (m.empty(block)) {
                    core.tagBlocks().add(new Block(block));
                }
            }
        }
        return core;
    }

    /** Records which block holds the page's tags. If the page is itself tag storage, records which block it lies in. */
    private static void addLayout(DynamicTagStorage core, Machine m, Pfn page) {
        if (m.taggable(page)) {
            core.tagsIn().put(page, new Block(m.block(page)));
        }
        Pfn block = m.blockAround(page);
        if (block != null) {
            core.partOf().put(page, new Block(block));
        }
    }

    /**
     * Records whether the page is allocated, has reserved its block, and has tags. A page that has tags but no block
     * yet is <em>parked</em>: its tags wait in a kernel buffer.
     */
    private static void addPage(DynamicTagStorage core, Machine m, Pfn page) {
        Page content = m.page(page);
        if (!m.free(page)) {
            core.allocated().add(page);
        }
        if (content.reserved()) {
            core.reserved().add(page);
        }
        if (content.reserved() && m.taggable(page)) {
            core.tagBlocks().add(new Block(m.block(page)));
        }
        if (content.tagged() && content.reserved()) {
            core.tagged().add(page);
        } else if (content.tagged()) {
            core.parked().add(page);
        }
    }
}
