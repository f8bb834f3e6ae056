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
 * Maps a state of the full specification to one of {@link DynamicTagStorage}, the small specification (core) of dynamic
 * tag storage. A <em>block</em> is a unit of tag storage, named by its first frame.
 */
public final class StorageStates {
    private StorageStates() {}

    /**
     * The abstraction function: the core's view of a machine. The core does not see the values of tags and data, VMAs,
     * swap, pins, locks, or the retries of a reservation. Of a PTE it sees only whether that exposes a page's tags.
     */
    public static DynamicTagStorage coreViewOf(Machine m) {
        DynamicTagStorage core = new DynamicTagStorage(
                new HashMap<>(),
                new HashMap<>(),
                new HashSet<>(),
                new HashSet<>(),
                new HashSet<>(),
                new HashSet<>(),
                new HashSet<>(),
                new HashSet<>());
        for (Pfn page : m.bounds().pfns()) {
            addLayout(core, m, page);
            addPage(core, m, page);
        }
        m.mms()
                .forEach((id, mm) -> mm.ptes().forEach((va, pte) -> {
                    if (pte instanceof Pte.Present present && present.exposesTags()) {
                        core.tagged().add(present.page());
                    }
                }));
        Call.Reserving reservation = m.claim();
        if (reservation != null) {
            core.reserving().addAll(m.pagesOf(reservation.page()));
            // The machine does not record which blocks a reservation has taken so far. Count those that hold no data.
            for (Pfn block : m.blocks(reservation.page())) {
                if (m.empty(block)) {
                    core.tagBlocks().add(new Block(block));
                }
            }
        }
        return core;
    }

    /** Records which block holds the page's tags, and which block the page is itself part of. */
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
     * Records the page's state. A page with tags but no reserved storage is <em>parked</em>: its tags wait elsewhere.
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
