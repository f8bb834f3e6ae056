package dev.pagetwin.impl.manager;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.manager.AllocationPolicy.BadPolicy;
import dev.pagetwin.spec.id.PfnNo;

/** Asks the policy for frames, and holds it to its contract. */
final class FrameAllocator {
    private final AllocationPolicy policy;
    private final FreeFrames free;

    FrameAllocator(AllocationPolicy policy, FreeFrames free) {
        this.policy = policy;
        this.free = free;
    }

    /** Tells the policy that a frame is on the lists again. */
    static void tell(AllocationPolicy policy, FreeFrames free, @PfnNo int frame) {
        int listed = free.countAll();
        policy.freed(free, frame);
        if (free.countAll() != listed) {
            throw new BadPolicy("takes frames in freed, and may take them only in allocate");
        }
    }

    /** Returns -1 if the policy finds none. */
    @PfnNo
    int allocate(int order, boolean tagged) {
        int listed = free.countAll();
        free.forgetTaken();
        @PfnNo int first = policy.allocate(free, order, tagged);
        int taken = listed - free.countAll();
        if (first == Ids.NO_PFN && taken == 0) {
            return first;
        }
        if (taken != 1 << order || first != free.firstTaken() || first + taken != free.endOfTaken()) {
            throw new BadPolicy("returns " + first + " for order " + order + ", but has taken " + taken + " frames"
                    + (taken > 0 ? " from frame " + free.firstTaken() + " to " + (free.endOfTaken() - 1) : ""));
        }
        if ((first & taken - 1) != 0) {
            throw new BadPolicy("returns " + first + " for order " + order + ", which is no multiple of " + taken);
        }
        if (!free.areInOneArea(first, taken)) {
            throw new BadPolicy("returns " + first + " for order " + order + ", whose frames lie in two areas");
        }
        int storageStart = free.config().frames();
        if (tagged && first + taken > storageStart) {
            throw new BadPolicy("gives a tagged page frame " + Math.max(first, storageStart)
                    + ", which is tag storage and cannot have tags");
        }
        return first;
    }
}
