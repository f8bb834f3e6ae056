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
 * implementation's data structures, where loops go wrong. There are three kinds of boundary:
 *
 * <ul>
 *   <li>between blocks of 512 PTEs, for each of which the implementation keeps counters;
 *   <li>between the 64-bit words of the bitmap of swap slots;
 *   <li>between swap devices.
 * </ul>
 */
final class BulkEdges {
    private static final int RANDOM_CALLS = 10;

    // All address spaces share one array of PTEs, and each has 42 pages. The second block begins at PTE 512, which is
    // page 8 of address space 12 (12 * 42 + 8). The third begins at PTE 1024, which is page 16 of address space 24.
    // These two address spaces are the parent and the child. So a fork crosses a boundary at page 8 of its source, and
    // at page 16 of its destination, although the machine is small.
    private static final int VAS = 42;
    private static final MmId PARENT = MmId.of(PageTables.BLOCK / VAS);
    private static final MmId CHILD = MmId.of(2 * PageTables.BLOCK / VAS);

    /** The parent's first page in a new block of PTEs, which is page 8. In the child, it is page {@code 2 * EDGE}. */
    private static final int EDGE = PageTables.BLOCK % VAS;

    /** The most pages that the parent populates. They reach a little past the boundaries of parent and child. */
    private static final int FILLED_PAGES = 2 * EDGE + 2;

    private static final int FRAMES = Long.SIZE + 8;
    private static final int SLOTS = Long.SIZE + 8;

    /** The number of tags in a page. */
    private static final int GRANULES = 3;

    /** The highest tag, and also the highest data value. */
    private static final int HIGHEST_VALUE = 15;

    /**
     * The arguments of the random calls. Most lie at or just before a boundary. A value that is listed more often is
     * drawn more often.
     */
    private static final RandomBulkCalls.ArgumentPool PLACES = new RandomBulkCalls.ArgumentPool(
            /* mms= */ List.of(PARENT, PARENT, PARENT, PARENT, PARENT, CHILD),
            /* addresses= */ List.of(
                    0,
                    EDGE - 3,
                    EDGE - 1,
                    EDGE,
                    EDGE,
                    EDGE + 1,
                    2 * EDGE - 1,
                    2 * EDGE,
                    FILLED_PAGES,
                    VAS - FILLED_PAGES),
            /* frames= */ List.of(0, FILLED_PAGES, 2 * FILLED_PAGES, Long.SIZE - 2),
            /* slots= */ List.of(0, Long.SIZE - EDGE, Long.SIZE - 3, Long.SIZE - 1, Long.SIZE));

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
                : bounds.withSizes(bounds.mms(), VAS, /* newSlots= */ 2 * EDGE).withDevices(2);
    }

    /** Fills the parent's memory, and makes random calls. On average, one call is replaced by an {@link #obstacle}. */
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
        // The VMA allows tags from this page on. With FILLED_PAGES, only the empty page at the end allows them.
        int firstMtePage = random.pick(List.of(FILLED_PAGES, FILLED_PAGES, FILLED_PAGES, EDGE + 2, 0));
        int mappedPages = FILLED_PAGES + 1;
        // The machine boots with process 0 alone, so the parent must be forked first.
        run.take(new Fork(MmId.of(0), PARENT));
        run.take(new Mmap(PARENT, Va.of(0), mappedPages, Prot.RW, /* mte= */ false));
        run.take(new Mprotect(PARENT, Va.of(firstMtePage), mappedPages - firstMtePage, Prot.RW, /* mte= */ true));

        // The populated pages sometimes begin or end exactly at a boundary.
        int start = random.oneIn(4) ? EDGE : 0;
        int end = random.pick(List.of(FILLED_PAGES, FILLED_PAGES, FILLED_PAGES, 2 * EDGE, EDGE));
        int va = start;
        while (va < end) {
            // Populate the range in pieces, each with different data, so that a misplaced page is detected.
            int len = Math.min(end - va, 1 + random.nextInt(FILLED_PAGES));
            run.take(new Bulk.Populate(PARENT, Va.of(va), len, Pfn.of(va), /* data= */ 1 + va % HIGHEST_VALUE));
            va += len;
            if (va < end && random.oneIn(6)) {
                // Sometimes map the zero page between two pieces.
                run.take(new ZeroPage.Fault(PARENT, Va.of(va)));
                va++;
            }
        }
        int firstTaggedPage = Math.max(start, firstMtePage);
        if (firstTaggedPage < end) {
            int taggedPages = end - firstTaggedPage;
            run.take(new Bulk.SetTags(PARENT, Va.of(firstTaggedPage), taggedPages, GRANULES, HIGHEST_VALUE));
        }
        int swappedPages = random.pick(List.of(0, 0, EDGE, FILLED_PAGES, FILLED_PAGES));
        if (swappedPages > 0) {
            // Begin EDGE slots before a boundary: the end of the bitmap's first word, or the end of the first device.
            SlotId firstSlot = SlotId.of(run.machine().bounds().devices() == 1 ? Long.SIZE - EDGE : 0);
            run.take(new Bulk.SwapOut(PARENT, Va.of(0), swappedPages, firstSlot));
        }
    }

    /** A step that creates a special PTE, page or VMA. The implementation's fast loops must stop there. */
    private static Op obstacle(RandomNumbers random) {
        Va va = Va.of(random.pick(PLACES.addresses()));
        return random.pick(List.<Op>of(
                new Mlock(PARENT, va, /* len= */ 2),
                new Pin(PARENT, va, /* write= */ true),
                new ZeroPage.Fault(PARENT, va),
                new Large.Fault(PARENT, va, /* order= */ 1, Pfn.of(Long.SIZE))));
    }
}
