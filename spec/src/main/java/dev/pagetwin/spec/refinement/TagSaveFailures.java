package dev.pagetwin.spec.refinement;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.SavesTags;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.op.shmem.Pageout;
import dev.pagetwin.spec.op.swap.Reclaim;

/**
 * Decides when a design may fail or succeed in saving tags where the specification does not. The specification
 * describes arm64's mechanism. A design may allocate less often, or have a store of saved tags that can be full.
 */
public final class TagSaveFailures {
    private static final Result NO_MEMORY = new Result.Failed(Errno.ENOMEM);

    private TagSaveFailures() {}

    /**
     * Takes the step in the specification, but lets saving tags fail or succeed as it did in the design, if that is
     * allowed. Success is always allowed, even if the test has injected an allocation failure. ENOMEM needs a reason.
     * The caller reports any difference that remains.
     */
    public static Outcome outcomeFollowingDesign(Op op, Machine before, Result designResult) {
        Outcome specified = op.apply(before);
        if (specified.result() instanceof Result.Rejected || specified.result().equals(designResult)) {
            return specified;
        }
        boolean isAllowed = !designResult.equals(NO_MEMORY) || hasReasonToFail(op, before);
        return isAllowed ? withAllocationLike(op, designResult).step(before) : specified;
    }

    private static boolean hasReasonToFail(Op op, Machine before) {
        Op withoutRace = Raced.withoutRace(op);
        if (withoutRace instanceof SavesTags save && (save.tagalloc().injects() || Raced.hasLockRace(op))) {
            return true;
        }
        return storeMayBeFull(withoutRace, before);
    }

    /**
     * Whether the design's store may already hold other tags: tags saved for another slot, or for another swap entry of
     * this slot. Only then may the design refuse a save without an injected failure or a lock race.
     */
    private static boolean storeMayBeFull(Op op, Machine m) {
        // Count the slot of the page itself, unless it is a shmem page, which gets its slot only in this step.
        int ownSlots = op instanceof Pageout.Writepage ? 0 : 1;
        if (m.slots().count(slot -> slot.state() != SlotState.FREE) > ownSlots) {
            return true;
        }
        // Only the page's own slot is in use. If it has a swap count, an earlier unmap may have saved tags for it.
        return op instanceof Reclaim.Unmap && m.bounds().slotIds().stream().anyMatch(slot -> m.users(slot) > 0);
    }

    /** Returns the operation, changed so that its tag allocation fails exactly if the design has reported ENOMEM. */
    public static Op withAllocationLike(Op op, Result designResult) {
        if (op instanceof Raced raced) {
            return new Raced(withAllocationLike(raced.alone(), designResult), raced.race());
        }
        Op.Alloc failing = designResult.equals(NO_MEMORY) ? Op.Alloc.FAILS : Op.Alloc.OK;
        return op instanceof SavesTags save ? save.withTagalloc(failing) : op;
    }

    /** The promise to report as broken, given that the design's result differs from the specification's. */
    public static DesignPromise promiseBrokenByResult(Result designResult) {
        return designResult.equals(NO_MEMORY) ? DesignPromise.SAVES : DesignPromise.RESULTS;
    }
}
