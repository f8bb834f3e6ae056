package dev.pagetwin.checker.model.twin.steps;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.op.catalog.Finishing;
import dev.pagetwin.spec.op.tagstorage.Storage;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;

/**
 * Measures how far a state is from the end of teardown. No measure is negative, or depends on the numbering of
 * processes, pages and slots. The weights only steer the progress check: a poor one costs time, and changes no verdict.
 */
public final class Remaining {
    private static final int FIELD_BITS = 20;

    private Remaining() {}

    /** Orders states by what user space holds, then by {@link #work}, then by the slots in use. */
    public static long total(Machine m) {
        long held = m.bounds().offsets() == 0 ? 0 : m.file().entries().size();
        for (int id = 0; id < m.bounds().mms(); id++) {
            Mm mm = m.mms().get(MmId.of(id));
            if (mm != null && !mm.exiting()) {
                held += 1 + mm.vmas().size() + mm.pins().size();
            }
        }
        return (held << 2 * FIELD_BITS) + ((long) work(m) << FIELD_BITS) + slots(m);
    }

    /** Roughly the steps until the machine is idle; 0 exactly if {@link Finishing#unfinished} is empty. */
    public static int work(Machine m) {
        int work = 0;
        for (int id = 0; id < m.bounds().mms(); id++) {
            Mm mm = m.mms().get(MmId.of(id));
            work += mm == null ? 0 : ofCall(mm, m.bounds().vas());
        }
        for (int pfn = 0; pfn < m.bounds().pages(); pfn++) {
            Folio folio = m.folios().get(Pfn.of(pfn));
            if (folio != null && Finishing.isBusy(folio)) {
                work += folio.lock() == FolioLock.MIGRATION ? 1 + m.entries(Pte.Migration.class, pte -> true) : 1;
            }
        }
        return m.swapoffRunning() ? work + 1 + slots(m) + m.entries(Pte.Swap.class, pte -> true) : work;
    }

    private static int ofCall(Mm mm, int vas) {
        Call call = mm.call();
        if (call instanceof Call.Zapping) {
            return 1 + mm.ptes().size();
        } else if (call instanceof Call.Forking fork) {
            return 1 + vas - fork.next().index();
        } else if (call instanceof Call.Protecting mprotect) {
            return 2 * (vas - mprotect.next().index()) + (mprotect.clearing() ? 1 : 2);
        } else if (call instanceof Call.Moving mremap) {
            Va next = mremap.next();
            return 2 + vas + (next == null ? 1 + mm.ptes().size() : -next.index());
        } else if (call instanceof Call.SwappingIn fault) {
            return fault.page() == null ? 3 : 2;
        } else if (call instanceof Call.Reserving fault) {
            return 2 + Storage.TRIES - fault.tries();
        }
        return call == null ? 0 : 1;
    }

    private static int slots(Machine m) {
        int steps = 0;
        for (int slot = 0; slot < m.bounds().slots(); slot++) {
            SlotState state = m.slot(SlotId.of(slot)).state();
            steps += switch (state) {
                case FREE -> 0;
                case IN_SLOT_CACHE -> 1;
                default -> 2;
            };
        }
        return steps;
    }
}
