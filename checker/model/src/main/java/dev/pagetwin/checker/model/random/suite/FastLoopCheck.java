package dev.pagetwin.checker.model.random.suite;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.random.generate.RandomNumbers;
import dev.pagetwin.checker.model.twin.Implementation;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.impl.bulk.FastLoop;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.compound.Bulk;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.SwapDeviceId;
import dev.pagetwin.spec.state.Va;

/**
 * Checks that bulk calls really use their fast loops, by counting PTEs. The slow path has the same result, so the other
 * tests could pass without ever entering a loop.
 */
final class FastLoopCheck {
    private static final MmId MM = MmId.of(0);
    private static final MmId CHILD = MmId.of(1);
    private static final int FEWEST_PAGES = 4;
    private static final int MOST_PAGES = 12;

    private final LiveRun run;

    private FastLoopCheck(LiveRun run) {
        this.run = run;
    }

    /** The fast loops need a machine that, like arm64, saves tags at writeback and does not scrub. */
    static Bounds machine(RandomNumbers random) {
        Profile profile = RandomBulkCalls.randomSwapProfile(random)
                .withTagHandling(Profile.SaveAt.WRITEBACK, /* scrubs= */ false);
        return new Bounds(
                /* mms= */ 2,
                /* vas= */ 3 * MOST_PAGES,
                /* pages= */ 2 * MOST_PAGES,
                /* slots= */ 3 * MOST_PAGES,
                /* granules= */ 1,
                /* tags= */ 2,
                /* data= */ 2,
                profile);
    }

    /** @throws Unsupported if a loop leaves PTEs to the slow path */
    static void run(LiveRun run, RandomNumbers random) {
        new FastLoopCheck(run).takeCalls(random);
    }

    private void takeCalls(RandomNumbers random) {
        int pages = FEWEST_PAGES + random.nextInt(MOST_PAGES - FEWEST_PAGES + 1);
        Va low = Va.of(random.nextInt(MOST_PAGES / 2));
        Va high = low.plus(MOST_PAGES + random.nextInt(MOST_PAGES / 2));
        Pfn frame = Pfn.of(random.nextInt(MOST_PAGES));
        boolean mte = random.nextBoolean();
        run.take(new Mmap(MM, low, pages, Prot.RW, mte));
        // The first page takes the slow path, which checks that the VMA allows the fault.
        callAndExpectFastLoop(new Bulk.Populate(MM, low, pages, frame, /* data= */ 1), FastLoop.POPULATE, pages - 1);
        // Taking access away needs only the PTEs. Giving it back uses another loop, which also reads page flags.
        callAndExpectFastLoop(new Bulk.Mprotect(MM, low, pages, Prot.NONE, mte), FastLoop.PROTECT, pages);
        callAndExpectFastLoop(new Bulk.Mprotect(MM, low, pages, Prot.RW, mte), FastLoop.PROTECT_BY_PAGE, pages);
        callAndExpectFastLoop(new Bulk.Mremap(MM, low, pages, pages, high), FastLoop.MOVE, pages);
        // The fast loops for swap handle only untagged pages.
        if (!mte) {
            SlotId slot = SlotId.of(random.nextInt(MOST_PAGES));
            callAndExpectFastLoop(new Bulk.SwapOut(MM, high, pages, slot), FastLoop.SWAP_OUT, pages);
            callAndExpectFastLoop(new Bulk.Mremap(MM, high, pages, pages, low), FastLoop.MOVE, pages);
            callAndExpectFastLoop(new Bulk.SwapIn(MM, low, pages, frame), FastLoop.SWAP_IN, pages);
            callAndExpectFastLoop(new Bulk.SwapOut(MM, low, pages, slot), FastLoop.SWAP_OUT, pages);
            callAndExpectFastLoop(new Bulk.Swapoff(SwapDeviceId.FIRST, frame), FastLoop.SWAP_IN, pages);
        }
        // The range is now at high, unless the calls for swap have moved it back.
        Va start = mte ? high : low;
        callAndExpectFastLoop(new Bulk.Fork(MM, CHILD), FastLoop.FORK, pages);
        callAndExpectFastLoop(new Bulk.Exit(CHILD), FastLoop.ZAP, pages);
        unmapByMremapAndMunmap(start, pages, random);
    }

    private void unmapByMremapAndMunmap(Va start, int pages, RandomNumbers random) {
        // This mremap zaps two PTEs: the one that is cut off, and the one at the destination.
        boolean movesUp = random.nextBoolean();
        Va source = movesUp ? start : start.plus(1);
        Va destination = movesUp ? start.plus(2) : start;
        int oldLength = 2;
        int newLength = 1;
        callAndExpectFastLoop(
                new Bulk.Mremap(MM, source, oldLength, newLength, destination), FastLoop.ZAP, /* ptes= */ 2);
        callAndExpectFastLoop(new Bulk.Munmap(MM, start.plus(3), pages - 3), FastLoop.ZAP, pages - 3);
    }

    private void callAndExpectFastLoop(Bulk call, FastLoop loop, int ptes) {
        Implementation impl = run.twin().implementation();
        long before = impl.batchedPtes(loop);
        run.take(call);
        long batched = impl.batchedPtes(loop) - before;
        if (batched != ptes && !run.isOver()) {
            throw new Unsupported(OpText.of(call) + ": found " + batched + " PTEs in the fast loop " + loop
                    + ", expected " + ptes + "; a loop that is skipped is not tested. The loops are in "
                    + FastLoop.class.getPackageName());
        }
    }
}
