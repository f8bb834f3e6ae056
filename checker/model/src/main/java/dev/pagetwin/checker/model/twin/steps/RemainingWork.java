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
 * Estimates how much is left to do in a state. The progress check ({@code LivenessCheck}) uses {@link #stepsUntilIdle}
 * to search for a way to finish all calls, and {@link #distanceToEndOfTeardown} to see that each step of teardown frees
 * something.
 *
 * <p>No measure is negative, or depends on the numbering of processes, pages and slots. The weights in
 * {@link #stepsUntilIdle} only steer the search: a poor weight costs time, but changes no verdict.
 */
public final class RemainingWork {
    /** {@link #distanceToEndOfTeardown} packs three numbers into a long. Each of the lower two gets this many bits. */
    private static final int FIELD_BITS = 20;

    private RemainingWork() {}

    /**
     * A number that orders states first by what user space holds (processes, VMAs, pins and shmem pages), then by
     * {@link #stepsUntilIdle}, and then by the slots in use.
     */
    public static long distanceToEndOfTeardown(Machine m) {
        long held = m.bounds().offsets() == 0 ? 0 : m.file().entries().size();
        for (int id = 0; id < m.bounds().mms(); id++) {
            Mm mm = m.mms().get(MmId.of(id));
            if (mm != null && !mm.exiting()) {
                held += 1 + mm.vmas().size() + mm.pins().size();
            }
        }
        // From the most significant field to the least: held, work, and the slots.
        return (held << (2 * FIELD_BITS)) + ((long) stepsUntilIdle(m) << FIELD_BITS) + workOfSlots(m);
    }

    /**
     * Roughly the steps until no call, folio lock, writeback or swapoff is in progress. The result is 0 exactly if
     * {@link Finishing#unfinished} is empty.
     */
    public static int stepsUntilIdle(Machine m) {
        int work = 0;
        for (int id = 0; id < m.bounds().mms(); id++) {
            Mm mm = m.mms().get(MmId.of(id));
            work += mm == null ? 0 : workOfCall(mm, m.bounds().vas());
        }
        for (int pfn = 0; pfn < m.bounds().pages(); pfn++) {
            Folio folio = m.folios().get(Pfn.of(pfn));
            if (folio != null && Finishing.isBusy(folio)) {
                // One step unlocks the folio. A migration must first restore its PTEs.
                work++;
                if (folio.lock() == FolioLock.MIGRATION) {
                    int migrationEntries = m.entries(Pte.Migration.class, pte -> true);
                    work += migrationEntries;
                }
            }
        }
        if (m.swapoffRunning()) {
            // Swapoff replaces each swap entry and frees each slot, and then one more step ends it.
            int swapEntries = m.entries(Pte.Swap.class, pte -> true);
            work += 1 + workOfSlots(m) + swapEntries;
        }
        return work;
    }

    /**
     * Roughly the steps that a process's call still needs. The exact values do not matter: each only has to be
     * positive, and should fall as the call goes on.
     *
     * @param vas the number of virtual pages in an address space
     */
    private static int workOfCall(Mm mm, int vas) {
        Call call = mm.call();
        if (call instanceof Call.Zapping) {
            return 1 + mm.ptes().size();
        } else if (call instanceof Call.Forking fork) {
            return 1 + vas - fork.next().index();
        } else if (call instanceof Call.Protecting mprotect) {
            // A PTE is cleared in one step, and set in the next.
            return 2 * (vas - mprotect.next().index()) + (mprotect.clearing() ? 1 : 2);
        } else if (call instanceof Call.Moving mremap) {
            Va next = mremap.next();
            // While PTEs move, the work falls as the next address rises. When no PTEs are moving, next is null, and the
            // work is higher than at any address.
            if (next == null) {
                return 3 + vas + mm.ptes().size();
            }
            return 2 + vas - next.index();
        } else if (call instanceof Call.SwappingIn fault) {
            // A swap-in without a page needs one more step, to read the page.
            return fault.page() == null ? 3 : 2;
        } else if (call instanceof Call.Reserving fault) {
            // A fault that reserves tag storage has a limited number of tries.
            return 2 + Storage.TRIES - fault.tries();
        }
        return call == null ? 0 : 1;
    }

    /** The steps that free all swap slots: two for a slot in use, and one for a slot in the swap slot cache. */
    private static int workOfSlots(Machine m) {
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
