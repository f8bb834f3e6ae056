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

/** Maps a state of the full specification to one of the core {@link DynamicTagStorage}. */
public final class StorageStates {
    private StorageStates() {}

    /**
     * Leaves out tag and data values, VMAs, swap, pins, locks and retries. PTEs matter in only one way: a page counts
     * as tagged if its tags can be read through some PTE.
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
            // Each block of the folio counts as taken once it holds no data, even if the reservation has not reached it
            // yet.
            for (Pfn block : m.blocks(folio)) {
                if (m.empty(block)) {
                    core.tagBlocks().add(new Block(block));
                }
            }
        }
        return core;
    }

    private static void addLayout(DynamicTagStorage core, Machine m, Pfn page) {
        if (m.taggable(page)) {
            core.tagsIn().put(page, new Block(m.block(page)));
        }
        Pfn block = m.blockAround(page);
        if (block != null) {
            core.partOf().put(page, new Block(block));
        }
    }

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
