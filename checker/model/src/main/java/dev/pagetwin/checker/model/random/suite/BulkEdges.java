package dev.pagetwin.checker.model.random.suite;

import dev.pagetwin.checker.model.random.generate.RandomNumbers;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.impl.mm.PageTables;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.Bulk;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.fork.Pin;
import dev.pagetwin.spec.op.fork.ZeroPage;
import dev.pagetwin.spec.op.large.Large;
import dev.pagetwin.spec.op.vma.Mlock;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.List;

/**
 * A test script that makes bulk calls (whole system calls on a range of pages) across the boundaries in the
 * implementation's data structures, where loops go wrong. There are boundaries between page table blocks, between the
 * 64-bit words of the bitmap of swap slots, and between swap devices. {@link SuitePart} runs it.
 */
final class BulkEdges {
    private static final int RANDOM_CALLS = 10;

    // All address spaces share one array of PTEs, which is divided into blocks. With 42 pages per address space, a
    // block starts at page 8 of mm 12 and at page 16 of mm 24. These two are the parent and the child. So the machine
    // stays small, and a fork meets the block boundary at different addresses in its source and its destination.
    private static final int VAS = 42;
    private static final MmId PARENT = MmId.of(PageTables.BLOCK / VAS);
    private static final MmId CHILD = MmId.of(2 * PageTables.BLOCK / VAS);

    /** The parent's first address in a new page table block. In the child, that address is {@code 2 * EDGE}. */
    private static final int EDGE = PageTables.BLOCK % VAS;

    private static final int MAPPED_PAGES = 2 * EDGE + 2;
    private static final int FRAMES = Long.SIZE + 8;
    private static final int SLOTS = Long.SIZE + 8;
    private static final int GRANULES = 3;
    /** The highest tag, and also the highest data value. */
    private static final int HIGHEST_VALUE = 15;

    /** The processes, addresses, frames and slots of the random calls. Most lie at or just before a boundary. */
    private static final RandomBulkCalls.ArgumentPool PLACES = new RandomBulkCalls.ArgumentPool(
            List.of(PARENT, PARENT, PARENT, PARENT, PARENT, CHILD),
            List.of(
                    0,
                    EDGE - 3,
                    EDGE - 1,
                    EDGE,
                    EDGE,
                    EDGE + 1,
                    2 * EDGE - 1,
                    2 * EDGE,
                    MAPPED_PAGES,
                    VAS - MAPPED_PAGES),
            List.of(0, MAPPED_PAGES, 2 * MAPPED_PAGES, Long.SIZE - 2),
            List.of(0, Long.SIZE - EDGE, Long.SIZE - 3, Long.SIZE - 1, Long.SIZE));

    private BulkEdges() {}

    /**
     * Draws a machine. It has either two swap devices of {@link #EDGE} slots each, or one device with more than 64
     * slots.
     */
    static Bounds machine(RandomNumbers random) {
        Bounds bounds = new Bounds(
                        /* mms= */ CHILD.index() + 1,
                        VAS,
                        FRAMES,
                        SLOTS,
                        GRANULES,
                        /* tags= */ 16,
                        /* data= */ 16,
                        RandomBulkCalls.randomSwapProfile(random))
                .withOrder(1);
        return random.nextBoolean()
                ? bounds
                : bounds.withSizes(bounds.mms(), VAS, 2 * EDGE).withDevices(2);
    }

    static void run(LiveRun run, RandomNumbers random) {
        fill(run, random);
        RandomBulkCalls draws = new RandomBulkCalls(run.machine().bounds(), PLACES, random);
        for (int i = 0; i < RANDOM_CALLS; i++) {
            run.take(random.oneIn(RANDOM_CALLS) ? obstacle(random) : draws.drawCall(run.machine()));
        }
    }

    /**
     * Maps and populates the parent's pages, then tags some and swaps some out. Most stay untagged, because the
     * implementation's fast loops for swap handle only untagged pages.
     */
    private static void fill(LiveRun run, RandomNumbers random) {
        // The VMA has tags from this address on. MAPPED_PAGES means that no populated page gets tags.
        int firstTagged = random.pick(List.of(MAPPED_PAGES, MAPPED_PAGES, MAPPED_PAGES, EDGE + 2, 0));
        run.take(new Fork(MmId.of(0), PARENT));
        run.take(new Mmap(PARENT, Va.of(0), MAPPED_PAGES + 1, Prot.RW, /* mte= */ false));
        run.take(new Mprotect(PARENT, Va.of(firstTagged), MAPPED_PAGES + 1 - firstTagged, Prot.RW, /* mte= */ true));
        int va = random.oneIn(4) ? EDGE : 0;
        int end = random.pick(List.of(MAPPED_PAGES, MAPPED_PAGES, MAPPED_PAGES, 2 * EDGE, EDGE));
        int firstWithTags = Math.max(va, firstTagged);
        while (va < end) {
            // Populate the range in pieces, each with different data, so that a misplaced page is detected.
            int len = Math.min(end - va, 1 + random.nextInt(MAPPED_PAGES));
            run.take(new Bulk.Populate(PARENT, Va.of(va), len, Pfn.of(va), 1 + va % HIGHEST_VALUE));
            va += len;
            if (va < end && random.oneIn(6)) {
                // Sometimes map the zero page between two pieces.
                run.take(new ZeroPage.Fault(PARENT, Va.of(va)));
                va++;
            }
        }
        if (firstWithTags < end) {
            run.take(new Bulk.SetTags(PARENT, Va.of(firstWithTags), end - firstWithTags, GRANULES, HIGHEST_VALUE));
        }
        int swappedPages = random.pick(List.of(0, 0, EDGE, MAPPED_PAGES, MAPPED_PAGES));
        if (swappedPages > 0) {
            SlotId beforeEdge = SlotId.of(run.machine().bounds().devices() == 1 ? Long.SIZE - EDGE : 0);
            run.take(new Bulk.SwapOut(PARENT, Va.of(0), swappedPages, beforeEdge));
        }
    }

    /** A step that creates a PTE, page or VMA at which a fast loop must stop. */
    private static Op obstacle(RandomNumbers random) {
        Va va = Va.of(random.pick(PLACES.addresses()));
        return random.pick(List.<Op>of(
                new Mlock(PARENT, va, /* len= */ 2),
                new Pin(PARENT, va, /* write= */ true),
                new ZeroPage.Fault(PARENT, va),
                new Large.Fault(PARENT, va, /* order= */ 1, Pfn.of(Long.SIZE))));
    }
}
