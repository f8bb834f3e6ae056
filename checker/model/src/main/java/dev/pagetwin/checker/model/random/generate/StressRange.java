package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.checker.model.twin.cleanup.Placement;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Va;
import java.util.List;

/**
 * The range of pages that a {@link StressRun} (a long random test) fills and empties again and again. This class also
 * tracks the <em>parent</em>: the process that maps the range and forks the other processes. The run may move the
 * range, and may replace the parent.
 */
final class StressRange {
    /** {@link #randomPlacement} spreads pages out only if it can put them at least this far apart. */
    private static final int MIN_SPREADING_STRIDE = 8;

    private final Bounds bounds;

    /** The length of the range. */
    private final int pages;

    /** The first address of the range in the parent. */
    private int start;

    private MmId parent = MmId.of(0);

    /** Places the range at either end of the address space, or at a random address aligned for the largest folio. */
    StressRange(StressSize size, RandomNumbers random) {
        this.bounds = size.preset().bounds();
        this.pages = size.pages();
        int highestStart = bounds.vas() - pages;
        int startInBetween = alignDown(random.nextInt(highestStart + 1), 1 << bounds.order());
        this.start = random.pick(List.of(0, highestStart, startInBetween));
    }

    /**
     * Creates the allocator that gives frames or swap slots to the range's pages. If there is plenty of room, it
     * spreads the pages out, so that both low and high numbers are used. For example, 80 pages in 4096 slots lie 64
     * slots apart. Otherwise the pages lie next to each other.
     *
     * @param available the number of frames or slots in the machine
     */
    static Placement randomPlacement(int available, int pages, RandomNumbers random) {
        // About available / pages, rounded up to a power of two.
        int stride = Integer.highestOneBit(Math.max(1, 2 * available / pages - 1));
        if (stride >= MIN_SPREADING_STRIDE) {
            return new Placement(available, /* first= */ random.nextInt(available), stride);
        }
        int first = random.nextBoolean() ? 0 : random.nextInt(available);
        // A stride of 0 reuses a freed frame or slot at once, and a stride of 1 moves on to the next.
        return new Placement(available, first, /* stride= */ random.nextInt(2));
    }

    /** Rounds down to a multiple of {@code alignment}, which is a power of two. */
    static int alignDown(int value, int alignment) {
        return value & -alignment;
    }

    int start() {
        return start;
    }

    void recordMoveTo(int newStart) {
        start = newStart;
    }

    MmId parent() {
        return parent;
    }

    void handOverTo(MmId newParent) {
        parent = newParent;
    }

    Op mmapWholeRange() {
        return mmap(Va.of(start), pages);
    }

    /**
     * The step that maps a part of the range with tags. If the machine has a shmem file, the whole range corresponds to
     * the last pages of that file.
     */
    Op mmap(Va va, int length) {
        int filePages = bounds.offsets();
        if (filePages == 0) {
            return new Mmap(parent, va, length, Prot.RW, /* mte= */ true);
        }
        int offsetOfRange = filePages - pages;
        Offset offset = Offset.of(offsetOfRange + va.index() - start);
        return new Shmem.Mmap(parent, va, length, offset, Prot.RW, /* mte= */ true);
    }
}
