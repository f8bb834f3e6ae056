package dev.pagetwin.checker.model.random.generate;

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
    private final Bounds bounds;

    /** The length of the range. */
    private final int pages;

    /** The first address of the range in the parent. */
    private int start;

    private MmId parent = MmId.of(0);

    /** Places the range at either end of the address space, or between them, aligned for the largest folio. */
    StressRange(StressSize size, RandomNumbers random) {
        this.bounds = size.preset().bounds();
        this.pages = size.pages();
        int highestStart = bounds.vas() - pages;
        int startInBetween = alignDown(random.nextInt(highestStart + 1), 1 << bounds.order());
        this.start = random.pick(List.of(0, highestStart, startInBetween));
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
