package dev.pagetwin.impl.rep;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.RepError;
import dev.pagetwin.impl.path.shared.Core;

/**
 * Checks that the kernel's redundant data agree, such as a page's mapcount and the PTEs that map it, in two passes:
 *
 * <ol>
 *   <li>{@link Recount} walks everything that refers to a frame or swap slot, and counts the references.
 *   <li>{@link FrameCheck} and {@link SlotCheck} compare the counters, flags and back pointers of each frame and slot
 *       with those counts.
 * </ol>
 *
 * <p>An index is validated before it is used, so that corrupt state cannot crash the check.
 */
public final class RepCheck {
    private final Core k;
    private final Recount recount;
    private final FrameCheck frameCheck;
    private final SlotCheck slotCheck;

    public RepCheck(Core k) {
        this.k = k;
        recount = new Recount(k);
        frameCheck = new FrameCheck(k, recount);
        slotCheck = new SlotCheck(k, recount);
    }

    /** @throws RepError at the first count, flag or back pointer that disagrees with the rest */
    public void run() {
        checkCounts();
        recount.run();
        for (int i = 0; i < k.geometry.frames(); i++) {
            frameCheck.check(Ids.pfn(i));
        }
        for (int i = 0; i < k.geometry.slots(); i++) {
            slotCheck.check(Ids.slot(i));
        }
        checkTagStorageReservation();
    }

    /**
     * Checks the running totals, such as the number of used swap slots, and the structure that holds the tags.
     *
     * @throws RepError if a counter differs from a recount, or that data structure is inconsistent
     */
    public void checkCounts() {
        throwIfAny(k.mms.miscounted());
        throwIfAny(k.swap.miscounted());
        throwIfAny(k.frames.tagMemory().malformed());
    }

    private static void throwIfAny(String problem) {
        if (!problem.isEmpty()) {
            throw new RepError(problem);
        }
    }

    /** Some tag storage must be marked as being reserved if and only if a fault is reserving it. */
    private void checkTagStorageReservation() {
        boolean isMarked = k.storage.anyBeingReserved();
        boolean isFaultInProgress = k.calls.anyReserving();
        if (isMarked != isFaultInProgress) {
            throw new RepError("tag storage: " + (isMarked ? "is" : "is not") + " being reserved, and "
                    + (isFaultInProgress ? "a" : "no") + " call is reserving it");
        }
    }
}
