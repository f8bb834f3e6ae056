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

/** The range that a {@link StressRun} fills and empties, and the parent process that maps it. Both may change. */
final class StressRange {
    private static final int MIN_SPREADING_STRIDE = 8;

    private final Bounds bounds;

    private final int pages;

    private int start;

    private MmId parent = MmId.of(0);

    StressRange(StressSize size, RandomNumbers random) {
        this.bounds = size.preset().bounds();
        this.pages = size.pages();
        int highestStart = bounds.vas() - pages;
        int startInBetween = alignDown(random.nextInt(highestStart + 1), 1 << bounds.order());
        this.start = random.pick(List.of(0, highestStart, startInBetween));
    }

    /** With plenty of room, spreads the pages out, so that both low and high frames or slots are used. */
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

    /** {@code alignment} must be a power of two. */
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

    /** If the machine has a shmem file, the range corresponds to the last pages of that file. */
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
