package dev.pagetwin.impl.manager;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.memory.Memory.Reason;
import dev.pagetwin.spec.memory.Memory.Refused;
import org.eclipse.collections.impl.map.mutable.primitive.IntIntHashMap;

/** The buffers that devices have in CMA. To the kernel their frames are free: they are only withheld from it. */
final class Cma {
    private final Parts parts;
    private final Evacuator evacuator;
    private final int start;
    private final int end;

    /** The frames without a buffer or a pinned page. */
    private final FreeRanges available;

    private final IntIntHashMap sizeOfBuffer = new IntIntHashMap();

    Cma(Parts parts, Evacuator evacuator) {
        this.parts = parts;
        this.evacuator = evacuator;
        end = parts.config.frames();
        start = end - parts.config.cmaFrames();
        available = FreeRanges.of(start, end - start);
    }

    /** {@code cma_alloc}. */
    int allocate(int size) {
        if (size < 1 || size > end - start) {
            throw new Refused(Reason.INVALID, size + " frames, and CMA has " + (end - start));
        }
        if (!available.hasRunOf(size)) {
            throw new Refused(
                    Reason.NO_MEMORY, "each range of " + size + " frames in CMA has a buffer or a pinned page");
        }
        int first = available.takeUpTo(size).first();
        parts.frames.withhold(first, size);
        sizeOfBuffer.put(first, size);
        if (!evacuator.empty(first, size, /* keep= */ Ids.NO_PFN, VmEvent.MIGRATION_FOR_DEVICE)) {
            release(first);
            throw new Refused(Reason.NO_MEMORY, "the pages in CMA cannot move: " + Evacuator.WHY_NOT);
        }
        return first;
    }

    void release(int first) {
        int size = sizeOfBuffer.removeKeyIfAbsent(first, 0);
        if (size == 0) {
            throw new Refused(Reason.INVALID, "no buffer starts at frame " + first);
        }
        available.add(first, size);
        parts.frames.release(first, size);
    }

    /** A folio has got its first pin, or lost its last. It lies in CMA from its head on, or not at all. */
    void setPinned(@PfnNo int head, int pages, boolean isPinned) {
        if (head < start || head >= end) {
            return;
        }
        int pagesInCma = Math.min(pages, end - head);
        if (isPinned) {
            available.remove(head, pagesInCma);
        } else {
            available.add(head, pagesInCma);
        }
    }
}
