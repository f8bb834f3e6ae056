package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import java.util.BitSet;

/** Questions about the folios of a state {@code m}, which several invariants ask. */
final class FolioQueries {
    private FolioQueries() {}

    static boolean isPinnedOrHeldByCall(Machine m, Pfn page) {
        return m.pinsOfFolio(page) > 0 || m.pagesOf(page).stream().anyMatch(subpage -> isHeldByCall(m, subpage));
    }

    private static boolean isHeldByCall(Machine m, Pfn page) {
        return m.mms().any(mm -> mm.holds(page) > 0);
    }

    /** The pages whose folio is dirty: by its flag, by a PTE, or by a ptrace write that is about to set the flag. */
    static BitSet dirtyPages(Machine m) {
        BitSet dirty = new BitSet();
        m.folios().forEach((head, folio) -> {
            if (folio.dirty()) {
                dirty.set(head.index(), head.index() + folio.pages());
            }
        });
        m.mms().forEach((_, mm) -> {
            mm.ptes().forEach((_, pte) -> {
                if (pte instanceof Pte.Present entry && entry.dirty()) {
                    addFolio(m, entry.page(), dirty);
                }
            });
            if (mm.call() instanceof Call.Poking tracer) {
                addFolio(m, tracer.page(), dirty);
            }
        });
        return dirty;
    }

    private static void addFolio(Machine m, Pfn page, BitSet pages) {
        // Folios are added whole, so a page that is already in the set needs no work.
        if (!pages.get(page.index()) && !m.free(page)) {
            int head = m.head(page).index();
            pages.set(head, head + m.folio(page).pages());
        }
    }
}
