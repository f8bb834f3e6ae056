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

/** Swaps out many tagged pages, and replaces some again and again, so that the tag store must grow and reuse memory. */
final class BulkStress {
    private static final int ROUNDS = 3;
    private static final MmId MM = MmId.of(0);
    private static final MmId CHILD = MmId.of(1);

    private BulkStress() {}

    /** A freed slot may wait in the slot cache, so the machines have enough slots for each round to use new ones. */
    static Function<RandomNumbers, Bounds> machine(int pages, int granules) {
        return random -> new Bounds(
                /* mms= */ 2,
                /* vas= */ pages,
                pages,
                /* slots= */ ROUNDS * pages,
                granules,
                /* tags= */ 16,
                /* data= */ 16,
                RandomBulkCalls.randomSwapProfile(random));
    }

    static void run(LiveRun run, RandomNumbers random) {
        int pages = run.machine().bounds().vas();
        int granules = run.machine().bounds().granules();
        Va start = Va.of(0);
        mapAndFill(run, start, pages, /* data= */ 1);
        run.take(new Bulk.SetTags(MM, start, pages, /* objects= */ granules, /* tag= */ 15));
        run.take(new Bulk.SwapOut(MM, start, pages, SlotId.of(0)));
        for (int round = 0; round < ROUNDS; round++) {
            int len = pages / 4 + random.nextInt(pages / 4);
            Va va = Va.of(random.nextInt(pages - len + 1));
            run.take(new Bulk.Munmap(MM, va, len));
            mapAndFill(run, va, len, /* data= */ 2 + round);
            // A store may compress tags: the more objects a page has, the larger its buffer. The last page keeps tag 0.
            int randomObjects = random.nextLogUniform(granules);
            run.take(new Bulk.SetTags(MM, va, len - 1, randomObjects, /* tag= */ 1 + random.nextInt(15)));
            // These pages need the same sizes of buffer in every round, so the store can reuse freed buffers.
            run.take(new Bulk.SetTags(MM, va, len / 2, /* objects= */ 16 + round, /* tag= */ 15));
            run.take(new Bulk.SetTags(MM, va, len / 4, /* objects= */ granules, /* tag= */ 15 - round));
            run.take(new Bulk.SwapOut(MM, va, len, SlotId.of(0)));
        }
        // A design that saves tags at each unmap saves a shared page twice, and must overwrite the first copy.
        run.take(new Bulk.SwapIn(MM, start, pages / 4, Pfn.of(0)));
        run.take(new Bulk.Fork(MM, CHILD));
        run.take(new Bulk.SwapOut(MM, start, pages, SlotId.of(0)));
        run.take(new Bulk.SwapOut(CHILD, start, pages, SlotId.of(0)));
        run.take(new Bulk.Exit(CHILD));
        run.take(new Bulk.Swapoff(SwapDeviceId.FIRST, Pfn.of(0)));
        run.take(new Bulk.Munmap(MM, start, pages));
    }

    private static void mapAndFill(LiveRun run, Va va, int len, int data) {
        run.take(new Mmap(MM, va, len, Prot.RW, /* mte= */ true));
        run.take(new Bulk.Populate(MM, va, len, Pfn.of(0), data));
    }
}
