package dev.pagetwin.checker.model.random.suite;

import dev.pagetwin.checker.model.random.generate.RandomNumbers;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.compound.Bulk;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.SwapDeviceId;
import dev.pagetwin.spec.state.Va;
import java.util.function.Function;

/**
 * Fills swap with the tags of real pages in a few bulk calls, and replaces ranges of them, so that a store grows and
 * reuses its memory.
 */
final class BulkStress {
    private static final int ROUNDS = 3;
    private static final MmId MM = MmId.of(0);
    private static final MmId CHILD = MmId.of(1);

    private BulkStress() {}

    /**
     * Makes machines of this size with a random swap configuration. Each round has slots of its own, because a freed
     * slot that waits in the swap slot cache is not allocated again.
     */
    static Function<RandomNumbers, Bounds> machine(int pages, int granules) {
        return random -> new Bounds(
                /* mms= */ 2,
                pages,
                pages,
                ROUNDS * pages,
                granules,
                /* tags= */ 16,
                /* data= */ 16,
                RandomBulkCalls.randomSwapProfile(random));
    }

    /** Swaps out a range of tagged pages, replaces a part of it in each round, and finally brings everything back. */
    static void run(LiveRun run, RandomNumbers random) {
        int pages = run.machine().bounds().vas();
        int granules = run.machine().bounds().granules();
        Va start = Va.of(0);
        fill(run, start, pages, 1);
        run.take(new Bulk.SetTags(MM, start, pages, granules, /* tag= */ 15));
        run.take(new Bulk.SwapOut(MM, start, pages, SlotId.of(0)));
        for (int round = 0; round < ROUNDS; round++) {
            int len = pages / 4 + random.nextInt(pages / 4);
            Va va = Va.of(random.nextInt(pages - len + 1));
            run.take(new Bulk.Munmap(MM, va, len));
            fill(run, va, len, 2 + round);
            // The number of objects selects the size class of a compressed store. The last page keeps tag 0.
            run.take(new Bulk.SetTags(MM, va, len - 1, random.nextLogUniform(granules), 1 + random.nextInt(15)));
            // These size classes are the same in each round, so that their memory is reused.
            run.take(new Bulk.SetTags(MM, va, len / 2, 16 + round, /* tag= */ 15));
            run.take(new Bulk.SetTags(MM, va, len / 4, granules, 15 - round));
            run.take(new Bulk.SwapOut(MM, va, len, SlotId.of(0)));
        }
        // A design that saves at unmap overwrites the saved tags of a shared page.
        run.take(new Bulk.SwapIn(MM, start, pages / 4, Pfn.of(0)));
        run.take(new Bulk.Fork(MM, CHILD));
        run.take(new Bulk.SwapOut(MM, start, pages, SlotId.of(0)));
        run.take(new Bulk.SwapOut(CHILD, start, pages, SlotId.of(0)));
        run.take(new Bulk.Exit(CHILD));
        run.take(new Bulk.Swapoff(SwapDeviceId.FIRST, Pfn.of(0)));
        run.take(new Bulk.Munmap(MM, start, pages));
    }

    private static void fill(LiveRun run, Va va, int len, int data) {
        run.take(new Mmap(MM, va, len, Prot.RW, /* mte= */ true));
        run.take(new Bulk.Populate(MM, va, len, Pfn.of(0), data));
    }
}
