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
 * Makes bulk calls across the boundaries where the implementation's loops go wrong: between blocks of 512 PTEs, between
 * the words of the slot bitmap, and between swap devices.
 */
final class BulkEdges {
    private static final int RANDOM_CALLS = 10;

    private static final int OBSTACLE_ONE_IN = 10;

    // ---- the boundaries between blocks of PTEs
    //
    // All processes share one array of PTEs, in which each process has 42 entries. The second and the third block
    // therefore begin in the middle of an address space:
    //
    //   PTE  512 = 12 * 42 +  8, which is page  8 of process 12
    //   PTE 1024 = 24 * 42 + 16, which is page 16 of process 24
    //
    // The script uses process 12 as the parent and process 24 as the child. So a fork crosses a boundary both in its
    // source and in its destination, although the machine is small.
    private static final int VAS = 42;
    private static final int SECOND_BLOCK_START = PageTables.BLOCK;
    private static final int THIRD_BLOCK_START = 2 * PageTables.BLOCK;
    private static final MmId PARENT = MmId.of(SECOND_BLOCK_START / VAS);
    private static final int PARENT_BOUNDARY = SECOND_BLOCK_START % VAS;
    private static final MmId CHILD = MmId.of(THIRD_BLOCK_START / VAS);
    private static final int CHILD_BOUNDARY = THIRD_BLOCK_START % VAS;

    /** Reaches a little past both boundaries. */
    private static final int FILLED_PAGES = CHILD_BOUNDARY + 2;

    // ---- the boundaries between swap slots

    /** The first slot in the second word of the bitmap. */
    private static final int WORD_BOUNDARY = Long.SIZE;

    /** Page 8 of the first swap-out is thus the first both in a new block of PTEs and in a new word or device. */
    private static final int SLOTS_BEFORE_BOUNDARY = PARENT_BOUNDARY;

    private static final int LARGE_DEVICE_SLOTS = WORD_BOUNDARY + 8;
    private static final int SMALL_DEVICE_SLOTS = SLOTS_BEFORE_BOUNDARY;

    // ---- the rest of the machine

    private static final int HIGH_FRAME = 64;

    private static final int FRAMES = HIGH_FRAME + 8;

    private static final int GRANULES = 3;

    private static final int HIGHEST_TAG = 15;
    private static final int HIGHEST_DATA = 15;

    /** Most lie at or just before a boundary. A value that is listed more often is drawn more often. */
    private static final RandomBulkCalls.ArgumentPool ARGUMENTS = new RandomBulkCalls.ArgumentPool(
            /* mms= */ List.of(PARENT, PARENT, PARENT, PARENT, PARENT, CHILD),
            /* addresses= */ List.of(
                    0,
                    PARENT_BOUNDARY - 3,
                    PARENT_BOUNDARY - 1,
                    PARENT_BOUNDARY,
                    PARENT_BOUNDARY,
                    PARENT_BOUNDARY + 1,
                    CHILD_BOUNDARY - 1,
                    CHILD_BOUNDARY,
                    FILLED_PAGES,
                    VAS - FILLED_PAGES),
            /* frames= */ List.of(0, FILLED_PAGES, 2 * FILLED_PAGES, HIGH_FRAME - 2),
            /* slots= */ List.of(
                    0, WORD_BOUNDARY - SLOTS_BEFORE_BOUNDARY, WORD_BOUNDARY - 3, WORD_BOUNDARY - 1, WORD_BOUNDARY));

    private BulkEdges() {}

    static Bounds machine(RandomNumbers random) {
        Bounds oneDevice = new Bounds(
                        /* mms= */ CHILD.index() + 1,
                        VAS,
                        FRAMES,
                        LARGE_DEVICE_SLOTS,
                        GRANULES,
                        /* tags= */ 16,
                        /* data= */ 16,
                        RandomBulkCalls.randomSwapProfile(random))
                .withOrder(1);
        if (random.nextBoolean()) {
            return oneDevice;
        }
        return oneDevice
                .withSizes(oneDevice.mms(), VAS, /* newSlots= */ 2 * SMALL_DEVICE_SLOTS)
                .withDevices(2);
    }

    static void run(LiveRun run, RandomNumbers random) {
        fill(run, random);
        RandomBulkCalls draws = new RandomBulkCalls(run.machine().bounds(), ARGUMENTS, random);
        for (int i = 0; i < RANDOM_CALLS; i++) {
            run.take(random.oneIn(OBSTACLE_ONE_IN) ? obstacle(random) : draws.drawCall(run.machine()));
        }
    }

    /** Most pages stay untagged, because the fast loops for swap handle only untagged pages. */
    private static void fill(LiveRun run, RandomNumbers random) {
        int firstMtePage = mapParent(run, random);
        // The populated pages sometimes begin or end exactly at a boundary.
        int start = random.oneIn(4) ? PARENT_BOUNDARY : 0;
        int end = random.pick(List.of(FILLED_PAGES, FILLED_PAGES, FILLED_PAGES, CHILD_BOUNDARY, PARENT_BOUNDARY));
        populateInPieces(run, start, end, random);
        int firstTaggedPage = Math.max(start, firstMtePage);
        if (firstTaggedPage < end) {
            int taggedPages = end - firstTaggedPage;
            run.take(new Bulk.SetTags(PARENT, Va.of(firstTaggedPage), taggedPages, GRANULES, HIGHEST_TAG));
        }
        perhapsSwapOut(run, random);
    }

    /** Returns the first page that allows tags. */
    private static int mapParent(LiveRun run, RandomNumbers random) {
        int mappedPages = FILLED_PAGES + 1;
        // Usually only the last page allows tags, and that page stays empty.
        int lastPage = mappedPages - 1;
        int firstMtePage = random.pick(List.of(lastPage, lastPage, lastPage, PARENT_BOUNDARY + 2, 0));
        // The machine boots with process 0 alone.
        run.take(new Fork(MmId.of(0), PARENT));
        run.take(new Mmap(PARENT, Va.of(0), mappedPages, Prot.RW, /* mte= */ false));
        run.take(new Mprotect(PARENT, Va.of(firstMtePage), mappedPages - firstMtePage, Prot.RW, /* mte= */ true));
        return firstMtePage;
    }

    /** Gives each piece different data, so that a misplaced page is detected. */
    private static void populateInPieces(LiveRun run, int start, int end, RandomNumbers random) {
        int va = start;
        while (va < end) {
            int len = Math.min(end - va, 1 + random.nextInt(FILLED_PAGES));
            run.take(new Bulk.Populate(PARENT, Va.of(va), len, Pfn.of(va), /* data= */ 1 + va % HIGHEST_DATA));
            va += len;
            if (va < end && random.oneIn(6)) {
                // Sometimes map the zero page between two pieces.
                run.take(new ZeroPage.Fault(PARENT, Va.of(va)));
                va++;
            }
        }
    }

    private static void perhapsSwapOut(LiveRun run, RandomNumbers random) {
        int pages = random.pick(List.of(0, 0, PARENT_BOUNDARY, FILLED_PAGES, FILLED_PAGES));
        if (pages > 0) {
            // Begin shortly before the second word of a large device, or else fill the first small device.
            boolean hasLargeDevice = run.machine().bounds().devices() == 1;
            int firstSlot = hasLargeDevice ? WORD_BOUNDARY - SLOTS_BEFORE_BOUNDARY : 0;
            run.take(new Bulk.SwapOut(PARENT, Va.of(0), pages, SlotId.of(firstSlot)));
        }
    }

    /** Creates a special PTE, page or VMA, at which the fast loops must stop. */
    private static Op obstacle(RandomNumbers random) {
        Va va = Va.of(random.pick(ARGUMENTS.addresses()));
        return random.pick(List.<Op>of(
                new Mlock(PARENT, va, /* len= */ 2),
                new Pin(PARENT, va, /* write= */ true),
                new ZeroPage.Fault(PARENT, va),
                new Large.Fault(PARENT, va, /* order= */ 1, Pfn.of(HIGH_FRAME))));
    }
}
