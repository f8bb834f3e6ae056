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
 * A test script for the implementation's store of saved tags. It swaps out many tagged pages, and then
 * replaces some of them again and again. The store must therefore grow, and reuse the memory that it has freed.
 *
 * <p>The script uses bulk calls, which are whole system calls on a range of pages. {@code Bulk.SetTags} divides each
 * page into a given number of objects, and gives each object a tag up to a given highest tag.
 */
final class BulkStress {
    private static final int ROUNDS = 3;
    private static final MmId MM = MmId.of(0);
    private static final MmId CHILD = MmId.of(1);

    private BulkStress() {}

    /**
     * Returns a factory for machines with a random swap configuration. A freed slot may wait in the swap slot cache,
     * where it cannot be allocated again. So the machines have enough slots for each round to use new ones.
     *
     * @param granules the number of tags in a page
     */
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

    /** Swaps out a range of tagged pages, replaces a part of it in each round, and finally brings everything back. */
    static void run(LiveRun run, RandomNumbers random) {
        int pages = run.machine().bounds().vas();
        int granules = run.machine().bounds().granules();
        Va start = Va.of(0);
        mapAndFill(run, start, pages, /* data= */ 1);
        run.take(new Bulk.SetTags(MM, start, pages, /* objects= */ granules, /* tag= */ 15));
        run.take(new Bulk.SwapOut(MM, start, pages, SlotId.of(0)));
        for (int round = 0; round < ROUNDS; round++) {
            // Replace between a quarter and a half of the pages.
            int len = pages / 4 + random.nextInt(pages / 4);
            Va va = Va.of(random.nextInt(pages - len + 1));
            run.take(new Bulk.Munmap(MM, va, len));
            mapAndFill(run, va, len, /* data= */ 2 + round);
            // A store may compress tags. The more objects a page has, the larger the buffer that its tags need.
            // First give all new pages a random number of objects, except that the last page keeps tag 0.
            int randomObjects = random.nextLogUniform(granules);
            run.take(new Bulk.SetTags(MM, va, len - 1, randomObjects, /* tag= */ 1 + random.nextInt(15)));
            // Then tag the first half again, and then the first quarter. These pages need the same sizes of buffer in
            // every round, so the store can reuse freed buffers.
            run.take(new Bulk.SetTags(MM, va, len / 2, /* objects= */ 16 + round, /* tag= */ 15));
            run.take(new Bulk.SetTags(MM, va, len / 4, /* objects= */ granules, /* tag= */ 15 - round));
            run.take(new Bulk.SwapOut(MM, va, len, SlotId.of(0)));
        }
        // Share some resident pages with a child, and swap them out from both processes. An implementation that saves
        // tags whenever it unmaps a PTE then saves them twice, and must overwrite the first copy.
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
