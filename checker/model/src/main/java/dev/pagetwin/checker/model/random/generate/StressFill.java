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
 * The fill phase of a {@link StressRun}, which is a long random test that fills and drains a machine in rounds. This
 * phase writes tags to every page of one range of addresses.
 *
 * <p>A run that <em>fills swap</em> swaps each folio out as soon as it is written. The implementation must then
 * allocate memory to save the folio's tags. In some rounds, this class makes those allocations fail.
 */
final class StressFill {
    private final StressSize size;
    private final Bounds bounds;

    /** The addresses to fill, and the process that maps them, which is called the parent. */
    private final StressRange range;

    private final LiveRun run;
    private final RandomNumbers random;

    /** Supplies the steps of whole actions, such as a write with its page faults. */
    private final RandomGoals goals;

    /** Makes whole system calls, and finishes calls that are in progress. */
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

    /** Populates the range. {@code round} counts from 0. */
    void fill(int round) {
        // If allocations fail for good, no more pages reach swap. The first round must fill swap, so it is spared.
        swapOut.chooseFailures(/* mayFailForGood= */ round > 0, /* plannedSwapOuts= */ size.pages());
        populate();
        swapOut.endFailures();
    }

    /** Writes to each page of the range that is not yet resident or in swap. */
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

    /** Whether the page is resident or in swap. */
    boolean isPopulated(MmId mm, Va va) {
        // A shmem page in swap has a slot but no PTE.
        return run.machine().mm(mm).ptes().has(va) || KernelGoals.slotAt(run.machine(), mm, va) != null;
    }

    /**
     * Makes all pages of the contpte block around an address mapped, writable and tagged again. The random steps of an
     * earlier round may have unmapped or protected them.
     */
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

    /** Writes to a page. A run that fills swap also writes the rest of its folio, and then swaps everything out. */
    void write(MmId mm, Va va) {
        run.takeStepsOf(goals.write(mm, va));
        cleanup.finishCalls();
        Pfn page = run.machine().mm(mm).page(va);
        if (page != null && size.fillsSwap()) {
            writeRestOfFolio(mm, va, page);
            swapOutAll();
        }
    }

    /** Writes to the pages after {@code va}, up to the size of its folio or to the end of the address space. */
    private void writeRestOfFolio(MmId mm, Va va, Pfn page) {
        for (int i = 1; i < run.machine().folio(page).pages() && va.index() + i < bounds.vas(); i++) {
            if (isWritableWithoutFault(mm, va.plus(i))) {
                run.takeStepsOf(goals.write(mm, va.plus(i)));
            }
        }
    }

    private boolean isWritableWithoutFault(MmId mm, Va va) {
        // The guard of a step gives the reason why the specification would reject the step, or null.
        Rejection rejection = new Store(mm, va, /* data= */ 0).guard(run.machine());
        return rejection == null;
    }

    /**
     * Swaps out every folio. A folio stays in memory if the implementation fails to save its tags. Such a folio is
     * discarded, because the next write needs its frames.
     */
    void swapOutAll() {
        for (Pfn page : run.machine().folios().keys()) {
            swapOut.attempt(page);
        }
        if (!run.machine().folios().isEmpty()) {
            cleanup.discardResidentPages();
        }
    }

    /** Swaps folios out, and makes some of the implementation's allocations for their tags fail. */
    private static final class FailingSwapOut {
        /** The most retries for one folio. Each repeats the allocations before it, so the cost is quadratic. */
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

        /** The number of swap-outs that still succeed before {@link Failures#FOR_GOOD} takes effect. */
        private int successesLeft;

        FailingSwapOut(LiveRun run, RandomNumbers random, RandomGoals goals) {
            this.run = run;
            this.random = random;
            this.goals = goals;
        }

        /** Draws which allocations fail from now until {@link #endFailures}. */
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

        /** Tries to swap out one folio, with the chosen failures. */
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
