package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.checker.model.twin.cleanup.KernelGoals;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.id.Prot;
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
 *
 * <p>A <em>goal</em> is an action of several steps, such as "swap this folio out". {@link LiveRun#takeStepsOf} takes
 * those steps, and returns whether they all succeeded.
 */
final class StressFill {
    /**
     * The most attempts that {@link Pressure#EACH_NTH} makes fail for one folio. Each attempt repeats the allocations
     * of the attempt before, so the cost is quadratic.
     */
    private static final int MAX_FAILURES = 64;

    /** Which of the implementation's allocations for saved tags are made to fail. */
    private enum Pressure {
        NONE,
        /** From some page on, every allocation fails. */
        LASTING,
        /**
         * Saving a folio's tags fails at the first allocation, is retried and fails at the second, and so on until it
         * succeeds.
         */
        EACH_NTH
    }

    private final StressSize size;
    private final Bounds bounds;

    /** The addresses to fill, and the process that maps them, which is called the parent. */
    private final StressRange range;

    private final LiveRun run;
    private final RandomNumbers random;
    private final RandomGoals goals;

    /** Makes whole system calls, and finishes calls that are in progress. */
    private final Cleanup cleanup;

    /** Differs from {@code NONE} only while {@link #fill} runs. */
    private Pressure pressure = Pressure.NONE;

    /** The number of swap-outs that still succeed before lasting pressure begins. */
    private int swapOutsBeforePressure;

    StressFill(
            StressSize size, StressRange range, LiveRun run, RandomNumbers random, RandomGoals goals, Cleanup cleanup) {
        this.size = size;
        this.bounds = size.preset().bounds();
        this.range = range;
        this.run = run;
        this.random = random;
        this.goals = goals;
        this.cleanup = cleanup;
    }

    /**
     * Chooses how allocations fail, and populates the range. {@link Pressure#LASTING} keeps swap from filling, so the
     * first round never uses it.
     */
    void fill(int round) {
        pressure = random.oneIn(3) ? Pressure.EACH_NTH : Pressure.NONE;
        if (round > 0 && random.oneIn(3)) {
            pressure = Pressure.LASTING;
            swapOutsBeforePressure = random.nextBoolean() ? 0 : random.nextInt(size.pages());
        }
        populate();
        pressure = Pressure.NONE;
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
        Va first = Va.of(StressRange.alignDown(va.index(), bounds.contPtes()));
        // The address space may end within the block.
        for (int i = 0; i < bounds.contPtes() && bounds.inRange(first, i + 1); i++) {
            Vma vma = run.machine().mm(range.parent()).vmas().get(first.plus(i));
            if (vma == null) {
                cleanup.makeCall(range.mmap(first.plus(i), /* length= */ 1));
            } else if (!vma.mte() || !vma.prot().writable()) {
                cleanup.makeCall(new Mprotect(range.parent(), first.plus(i), /* len= */ 1, Prot.RW, /* mte= */ true));
            }
        }
    }

    /** Writes to a page. A run that fills swap also writes the rest of its folio, and then swaps everything out. */
    void write(MmId mm, Va va) {
        run.takeStepsOf(goals.write(mm, va));
        cleanup.finishCalls();
        Pfn page = run.machine().mm(mm).page(va);
        if (page == null || !size.fillsSwap()) {
            return;
        }
        // Write to the following pages of the folio, but stop at the end of the address space.
        for (int i = 1; i < run.machine().folio(page).pages() && bounds.inRange(va, i + 1); i++) {
            // The guard of a step returns the reason why the step is rejected, or null if the step is allowed.
            boolean isWritableWithoutFault = new Store(mm, va.plus(i), /* data= */ 0).guard(run.machine()) == null;
            if (isWritableWithoutFault) {
                run.takeStepsOf(goals.write(mm, va.plus(i)));
            }
        }
        swapOutAll();
    }

    /**
     * Swaps out every folio. A folio stays in memory if the implementation fails to save its tags. Such a folio is
     * discarded, because the next write needs its frames.
     */
    void swapOutAll() {
        for (Pfn page : run.machine().folios().keys()) {
            swapOut(page);
        }
        if (!run.machine().folios().isEmpty()) {
            cleanup.discardResidentPages();
        }
    }

    /** Swaps out one folio, with the allocation failures that the current {@link Pressure} calls for. */
    private void swapOut(Pfn page) {
        if (pressure == Pressure.LASTING) {
            boolean hasPressureBegun = swapOutsBeforePressure <= 0;
            swapOutsBeforePressure--;
            if (hasPressureBegun) {
                run.takeStepsOf(goals.swapOut(page, () -> Op.Alloc.FAILS));
                return;
            }
        }
        boolean laterAllocationsFailToo = random.nextBoolean();
        if (pressure == Pressure.EACH_NTH) {
            failEachAllocationInTurn(page, laterAllocationsFailToo);
        }
        run.takeStepsOf(goals.swapOut(page));
    }

    /**
     * Tries to swap out a folio with the first allocation failing, then with the second, and so on. Stops when the
     * swap-out succeeds, or when it fails for another reason, before it gets to the chosen allocation.
     */
    private void failEachAllocationInTurn(Pfn page, boolean laterAllocationsFailToo) {
        for (int nth = 1; nth <= MAX_FAILURES; nth++) {
            Op.Alloc failing = new Op.Alloc(nth, laterAllocationsFailToo);
            boolean isSwappedOut = run.takeStepsOf(goals.swapOut(page, () -> failing));
            if (isSwappedOut || run.twin().implementation().allocationsOfLastStep() < nth) {
                return;
            }
        }
    }
}
