package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.checker.model.twin.cleanup.KernelGoals;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Store;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * The fill phase of a {@link StressRun}: writes tags to every page of a range. A run that fills swap swaps each folio
 * out at once, in some rounds while the allocations for its tags fail.
 */
final class StressFill {
    private final StressSize size;
    private final Bounds bounds;

    private final StressRange range;

    private final LiveRun run;
    private final RandomNumbers random;

    private final RandomGoals goals;

    private final Cleanup cleanup;

    private final FailingSwapOut swapOut;

    StressFill(
            StressSize size, StressRange range, LiveRun run, RandomNumbers random, RandomGoals goals, Cleanup cleanup) {
        this.size = size;
        this.bounds = size.preset().bounds();
        this.range = range;
        this.run = run;
        this.random = random;
        this.goals = goals;
        this.cleanup = cleanup;
        this.swapOut = new FailingSwapOut(run, random, goals);
    }

    /** {@code round} counts from 0. */
    void fill(int round) {
        // If allocations fail for good, no more pages reach swap. The first round must fill swap, so it is spared.
        swapOut.chooseFailures(/* mayFailForGood= */ round > 0, /* plannedSwapOuts= */ size.pages());
        populate();
        swapOut.endFailures();
    }

    private void populate() {
        List<Va> addresses = new ArrayList<>(bounds.vaIds().subList(range.start(), range.start() + size.pages()));
        if (size.fillsSwap() && random.oneIn(3)) {
            Collections.reverse(addresses);
        }
        for (Va va : addresses) {
            if (!run.isOver() && !isPopulated(range.parent(), va)) {
                repairVma(va);
                write(range.parent(), va);
            }
        }
    }

    boolean isPopulated(MmId mm, Va va) {
        // A shmem page in swap has a slot but no PTE.
        return run.machine().mm(mm).ptes().has(va) || KernelGoals.slotAt(run.machine(), mm, va) != null;
    }

    /** The random steps of an earlier round may have unmapped or protected the block's pages. */
    private void repairVma(Va va) {
        Va blockStart = Va.of(StressRange.alignDown(va.index(), bounds.contPtes()));
        // The address space may end within the block.
        int pages = Math.min(bounds.contPtes(), bounds.vas() - blockStart.index());
        for (int i = 0; i < pages; i++) {
            Va address = blockStart.plus(i);
            Vma vma = run.machine().mm(range.parent()).vmas().get(address);
            if (vma == null) {
                cleanup.tryWholeCall(range.mmap(address, /* length= */ 1));
            } else if (!vma.mte() || !vma.prot().writable()) {
                cleanup.tryWholeCall(new Mprotect(range.parent(), address, /* len= */ 1, Prot.RW, /* mte= */ true));
            }
        }
    }

    void write(MmId mm, Va va) {
        run.takeStepsOf(goals.write(mm, va));
        cleanup.finishCalls();
        Pfn page = run.machine().mm(mm).page(va);
        if (page != null && size.fillsSwap()) {
            writeRestOfFolio(mm, va, page);
            swapOutAll();
        }
    }

    private void writeRestOfFolio(MmId mm, Va va, Pfn page) {
        for (int i = 1; i < run.machine().folio(page).pages() && va.index() + i < bounds.vas(); i++) {
            if (isWritableWithoutFault(mm, va.plus(i))) {
                run.takeStepsOf(goals.write(mm, va.plus(i)));
            }
        }
    }

    private boolean isWritableWithoutFault(MmId mm, Va va) {
        Rejection rejection = new Store(mm, va, /* data= */ 0).guard(run.machine());
        return rejection == null;
    }

    /** A folio whose tags cannot be saved is discarded, because the next write needs its frames. */
    void swapOutAll() {
        for (Pfn page : run.machine().folios().keys()) {
            swapOut.attempt(page);
        }
        if (!run.machine().folios().isEmpty()) {
            cleanup.discardResidentPages();
        }
    }

    private static final class FailingSwapOut {
        /** Each retry repeats the allocations before it, so the cost is quadratic. */
        private static final int MAX_RETRIES = 64;

        private enum Failures {
            NONE,
            /** From some swap-out on, every allocation fails. */
            FOR_GOOD,
            /** A swap-out fails at its first allocation, is retried and fails at the second, and so on. */
            EACH_IN_TURN
        }

        private final LiveRun run;
        private final RandomNumbers random;
        private final RandomGoals goals;
        private Failures failures = Failures.NONE;

        private int successesLeft;

        FailingSwapOut(LiveRun run, RandomNumbers random, RandomGoals goals) {
            this.run = run;
            this.random = random;
            this.goals = goals;
        }

        void chooseFailures(boolean mayFailForGood, int plannedSwapOuts) {
            failures = random.oneIn(3) ? Failures.EACH_IN_TURN : Failures.NONE;
            if (mayFailForGood && random.oneIn(3)) {
                failures = Failures.FOR_GOOD;
                successesLeft = random.nextBoolean() ? 0 : random.nextInt(plannedSwapOuts);
            }
        }

        void endFailures() {
            failures = Failures.NONE;
        }

        void attempt(Pfn page) {
            if (failures == Failures.FOR_GOOD) {
                if (successesLeft == 0) {
                    run.takeStepsOf(goals.swapOutWithFailures(page, () -> Op.Alloc.FAILS));
                    return;
                }
                successesLeft--;
            }
            // Only EACH_IN_TURN uses this value. Moving the draw would change the run that each seed gives.
            boolean laterAllocationsFailToo = random.nextBoolean();
            if (failures == Failures.EACH_IN_TURN) {
                failEachAllocationInTurn(page, laterAllocationsFailToo);
            }
            run.takeStepsOf(goals.swapOut(page));
        }

        /** Stops early if the swap-out succeeds, or fails for another reason before the chosen allocation. */
        private void failEachAllocationInTurn(Pfn page, boolean laterAllocationsFailToo) {
            for (int nth = 1; nth <= MAX_RETRIES; nth++) {
                Op.Alloc failing = new Op.Alloc(nth, laterAllocationsFailToo);
                boolean isSwappedOut = run.takeStepsOf(goals.swapOutWithFailures(page, () -> failing));
                if (isSwappedOut || run.twin().implementation().allocationsOfLastStep() < nth) {
                    return;
                }
            }
        }
    }
}
