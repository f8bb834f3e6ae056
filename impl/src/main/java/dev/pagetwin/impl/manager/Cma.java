package dev.pagetwin.impl.manager;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.spec.memory.Memory.Reason;
import dev.pagetwin.spec.memory.Memory.Refused;
import java.util.BitSet;
import org.eclipse.collections.impl.map.mutable.primitive.IntIntHashMap;

/** The buffers that devices have in CMA. To the kernel their frames are free: they are only withheld from it. */
final class Cma {
    private final Parts parts;
    private final Evacuator evacuator;
    private final BitSet taken = new BitSet();
    private final IntIntHashMap sizeOfBuffer = new IntIntHashMap();

    Cma(Parts parts, Evacuator evacuator) {
        this.parts = parts;
        this.evacuator = evacuator;
    }

    /** {@code cma_alloc}: the first range without a pinned page, at a multiple of its size from the start of CMA. */
    int allocate(int size) {
        Config config = parts.config;
        if (size < 1 || size > config.cmaFrames()) {
            throw new Refused(Reason.INVALID, size + " frames, and CMA has " + config.cmaFrames());
        }
        for (int first = config.frames() - config.cmaFrames(); first + size <= config.frames(); first += size) {
            int nextTaken = taken.nextSetBit(first);
            if ((nextTaken >= 0 && nextTaken < first + size) || evacuator.anyPinned(first, size)) {
                continue;
            }
            parts.frames.withhold(first, size);
            if (!evacuator.empty(first, size, /* keep= */ Ids.NO_PFN, VmEvent.MIGRATION_FOR_DEVICE)) {
                parts.frames.release(first, size);
                throw new Refused(Reason.NO_MEMORY, "the pages in CMA find no room elsewhere");
            }
            taken.set(first, first + size);
            sizeOfBuffer.put(first, size);
            return first;
        }
        throw new Refused(Reason.NO_MEMORY, "each range of " + size + " frames in CMA has a buffer or a pinned page");
    }

    void release(int first) {
        int size = sizeOfBuffer.removeKeyIfAbsent(first, 0);
        if (size == 0) {
            throw new Refused(Reason.INVALID, "no buffer starts at frame " + first);
        }
        taken.clear(first, first + size);
        parts.frames.release(first, size);
    }
}
