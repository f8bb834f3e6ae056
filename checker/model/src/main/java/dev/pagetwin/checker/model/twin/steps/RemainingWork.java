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
 * Estimates the work left in a state. A poor {@link #stepsUntilIdle} only slows the search of {@code LivenessCheck},
 * but each step of teardown must lower {@link #distanceToEndOfTeardown}. Neither is ever negative, or depends on the
 * numbering.
 */
public final class RemainingWork {
    // These keep a call's estimate positive when nothing else is left to do.
    private static final int LAST_STEP = 1;
    private static final int LAST_TWO_STEPS = 2;

    // Each weight is so large that one unit of it outweighs everything with a lower weight.
    private static final long WEIGHT_OF_RESOURCE = 1L << 40;
    private static final long WEIGHT_OF_STEP_UNTIL_IDLE = 1L << 20;

    private RemainingWork() {}

    /**
     * Giving up a resource lowers it even if that begins a long call, and so does a step that leaves a slot to free.
     */
    public static long distanceToEndOfTeardown(Machine m) {
        return resourcesOfUserSpace(m) * WEIGHT_OF_RESOURCE
                + stepsUntilIdle(m) * WEIGHT_OF_STEP_UNTIL_IDLE
                + stepsToFreeSlots(m);
    }

    private static long resourcesOfUserSpace(Machine m) {
        long resources = m.file().entries().size();
        for (int id = 0; id < m.bounds().mms(); id++) {
            Mm mm = m.mms().get(MmId.of(id));
            if (mm != null && !mm.exiting()) {
                resources += 1 + mm.vmas().size() + mm.pins().size();
            }
        }
        return resources;
    }

    /**
     * 0 if and only if no call, folio lock, writeback or swapoff is in progress. A soft-offlined page does not count.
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
                    steps += countPtes(m, Pte.Migration.class);
                }
            }
        }
        if (m.swapoffRunning()) {
            // Swapoff replaces each swap entry and frees each slot, and then one more step ends it.
            steps += countPtes(m, Pte.Swap.class) + stepsToFreeSlots(m) + LAST_STEP;
        }
        return steps;
    }

    private static <P extends Pte> int countPtes(Machine m, Class<P> kind) {
        return m.entries(kind, _ -> true);
    }

    /** Need not be exact, but must be positive during a call, and should fall as it goes on. */
    private static int stepsToFinishCall(Mm mm, int vas) {
        Call call = mm.call();
        return switch (call) {
            case Call.Zapping _ -> stepsToUnmap(mm);
            case Call.Forking fork -> pagesFrom(fork.next(), vas) + LAST_STEP;
            case Call.Protecting mprotect -> {
                // A page can take two steps: one begins to clear its tags, and the next sets its PTE.
                int stepsAtCurrentPage = mprotect.clearing() ? 1 : 2;
                yield 2 * pagesFrom(mprotect.next(), vas) + stepsAtCurrentPage;
            }
            case Call.Moving mremap -> {
                // An mremap first unmaps its destination, and has no next page to move until that is done.
                Va next = mremap.next();
                int stepsBeforeEnd = next == null ? stepsToUnmap(mm) + vas : pagesFrom(next, vas);
                yield stepsBeforeEnd + LAST_TWO_STEPS;
            }
            case Call.SwappingIn fault -> {
                int stepsToReadPage = fault.page() == null ? 1 : 0;
                yield stepsToReadPage + LAST_TWO_STEPS;
            }
            case Call.Reserving fault -> {
                // This fault reserves memory for a page's tags, and gives up after Storage.TRIES failed tries.
                int triesLeft = Storage.TRIES - fault.tries();
                yield triesLeft + LAST_TWO_STEPS;
            }
            case Call.Collapsing _, Call.Copying _, Call.Poking _, Call.Installing _ -> LAST_STEP;
            case null -> 0;
        };
    }

    private static int stepsToUnmap(Mm mm) {
        return mm.ptes().size() + LAST_STEP;
    }

    private static int pagesFrom(Va va, int vas) {
        return vas - va.index();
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
