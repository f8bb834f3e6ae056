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
 * Estimates how much work is left in a state of the model. {@code LivenessCheck} needs that to check two things:
 *
 * <ul>
 *   <li>All system calls and page faults in progress (<em>calls</em>) can finish. {@link #stepsUntilIdle} guides the
 *       search for the steps that finish them. A poor estimate only slows that search, and changes no result.
 *   <li>All memory is freed by <em>teardown</em>, in which every process unmaps its memory and exits. Each step of
 *       teardown must lower {@link #distanceToEndOfTeardown}.
 * </ul>
 *
 * <p>Neither measure is ever negative. Neither depends on how the processes, pages and slots are numbered.
 */
public final class RemainingWork {
    /** {@link #distanceToEndOfTeardown} packs three numbers into a long. Each of the lower two gets this many bits. */
    private static final int FIELD_BITS = 20;

    private RemainingWork() {}

    /**
     * A measure that is lower the closer teardown is to its end. It combines three numbers, from the most significant
     * to the least: what user space holds (processes, VMAs, pins and shmem pages), {@link #stepsUntilIdle}, and the
     * steps that are needed to free all swap slots.
     */
    public static long distanceToEndOfTeardown(Machine m) {
        boolean hasShmemFile = m.bounds().offsets() != 0;
        long held = hasShmemFile ? m.file().entries().size() : 0;
        for (int id = 0; id < m.bounds().mms(); id++) {
            Mm mm = m.mms().get(MmId.of(id));
            if (mm != null && !mm.exiting()) {
                held += 1 + mm.vmas().size() + mm.pins().size();
            }
        }
        return (held << (2 * FIELD_BITS)) + ((long) stepsUntilIdle(m) << FIELD_BITS) + stepsToFreeSlots(m);
    }

    /**
     * Roughly the number of steps until the machine is idle: no call, folio lock, writeback or swapoff is in progress.
     * The result is 0 if and only if the machine is idle.
     */
    public static int stepsUntilIdle(Machine m) {
        int steps = 0;
        for (int id = 0; id < m.bounds().mms(); id++) {
            Mm mm = m.mms().get(MmId.of(id));
            steps += mm == null ? 0 : stepsToFinishCall(mm, m.bounds().vas());
        }
        for (int pfn = 0; pfn < m.bounds().pages(); pfn++) {
            Folio folio = m.folios().get(Pfn.of(pfn));
            if (folio != null && Finishing.isBusy(folio)) {
                // One step unlocks the folio. A migration must first restore its PTEs.
                steps++;
                if (folio.lock() == FolioLock.MIGRATION) {
                    int migrationEntries = m.entries(Pte.Migration.class, pte -> true);
                    steps += migrationEntries;
                }
            }
        }
        if (m.swapoffRunning()) {
            // Swapoff replaces each swap entry and frees each slot, and then one more step ends it.
            int swapEntries = m.entries(Pte.Swap.class, pte -> true);
            steps += 1 + stepsToFreeSlots(m) + swapEntries;
        }
        return steps;
    }

    /**
     * Roughly the number of steps that a process's call still needs; 0 without a call. The constants below are not
     * exact counts. They only keep the result positive, and make it fall as the call goes on. A call that walks the
     * address space has reached the virtual page {@code next()}.
     *
     * @param vas the number of virtual pages in an address space
     */
    private static int stepsToFinishCall(Mm mm, int vas) {
        Call call = mm.call();
        if (call instanceof Call.Zapping) {
            return 1 + mm.ptes().size();
        } else if (call instanceof Call.Forking fork) {
            return 1 + vas - fork.next().index();
        } else if (call instanceof Call.Protecting mprotect) {
            // A page can take two steps: one begins to clear its tags, and the next sets its PTE.
            int stepsAtCurrentPage = mprotect.clearing() ? 1 : 2;
            return 2 * (vas - mprotect.next().index()) + stepsAtCurrentPage;
        } else if (call instanceof Call.Moving mremap) {
            Va next = mremap.next();
            // An mremap first unmaps its destination, and next is null during that phase. Then it moves the PTEs. The
            // first phase must count as more work than any point of the second.
            if (next == null) {
                return 3 + vas + mm.ptes().size();
            }
            return 2 + vas - next.index();
        } else if (call instanceof Call.SwappingIn fault) {
            // A swap-in without a page needs one more step, to read the page.
            return fault.page() == null ? 3 : 2;
        } else if (call instanceof Call.Reserving fault) {
            // This fault reserves memory for a page's tags, and gives up after Storage.TRIES failed tries.
            return 2 + Storage.TRIES - fault.tries();
        }
        return call == null ? 0 : 1;
    }

    /** The steps that free all swap slots: two for a slot in use, and one for a slot in the swap slot cache. */
    private static int stepsToFreeSlots(Machine m) {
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
