package dev.pagetwin.impl.rep;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.RepError;
import dev.pagetwin.impl.path.shared.Core;

/**
 * Checks that the data structures of the model kernel {@code k} agree with each other. The kernel stores much
 * information twice: for example, a page's mapcount must equal the number of PTEs that map the page. The check works in
 * two passes:
 *
 * <ol>
 *   <li>{@link Recount} walks everything that refers to a frame or swap slot, and counts the references.
 *   <li>{@link FrameCheck} and {@link SlotCheck} compare the counters, flags and back pointers of each frame and slot
 *       with those counts.
 * </ol>
 *
 * <p>For example, suppose that two PTEs map a page that is also in the swap cache. The first pass counts two mappings
 * and two references. The second pass adds the swap cache's reference, and so expects the mapcount 2 and the refcount
 * 3. {@code Kernel.checkRep} runs this check.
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

    /**
     * Checks the whole representation.
     *
     * @throws RepError at the first count, flag or back pointer that disagrees with the rest
     */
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
     * Checks the running totals, such as the number of used swap slots. The address spaces and the swap map keep such
     * totals so that they need not count each time. Also checks the data structure that holds the frames' tags.
     *
     * @throws RepError if a counter differs from a recount, or that data structure is inconsistent
     */
    public void checkCounts() {
        throwIfAny(k.mms.miscounted());
        throwIfAny(k.swap.miscounted());
        throwIfAny(k.frames.tagMemory().malformed());
    }

    /** Throws unless {@code problem} is empty, which is how a part of the kernel says that its fields are right. */
    private static void throwIfAny(String problem) {
        if (!problem.isEmpty()) {
            throw new RepError(problem);
        }
    }

    /**
     * Some machines reserve the memory for a page's tags on demand, in a fault. Some of that memory must be marked as
     * being reserved if and only if such a fault is in progress.
     */
    private void checkTagStorageReservation() {
        boolean isMarked = k.storage.anyBeingReserved();
        boolean isFaultInProgress = k.calls.anyReserving();
        if (isMarked != isFaultInProgress) {
            throw new RepError("tag storage: " + (isMarked ? "is" : "is not") + " being reserved, and "
                    + (isFaultInProgress ? "a" : "no") + " call is reserving it");
        }
    }
}
