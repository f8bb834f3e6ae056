package dev.pagetwin.checker.litmus.plan;

import static dev.pagetwin.checker.litmus.plan.Plans.CANNOT_RUN;
import static dev.pagetwin.checker.litmus.plan.Plans.WAIT;
import static dev.pagetwin.checker.litmus.plan.Plans.either;
import static dev.pagetwin.checker.litmus.plan.Plans.firstThatCanRun;
import static dev.pagetwin.checker.litmus.plan.Plans.orInjectedFailure;
import static dev.pagetwin.checker.litmus.plan.Plans.prefer;
import static dev.pagetwin.checker.litmus.plan.Plans.recordModelLimit;
import static dev.pagetwin.checker.litmus.plan.Plans.runOp;
import static dev.pagetwin.checker.litmus.plan.Plans.sequence;
import static dev.pagetwin.checker.litmus.plan.Plans.when;
import static dev.pagetwin.checker.litmus.plan.Plans.withState;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.large.LargeSwapIn;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.op.swap.SwapIn;
import dev.pagetwin.spec.state.Call.SwappingIn;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;

/** Builds the {@link Plan} of a fault on a page in swap. {@link SwapInMapPlans} maps an anonymous page. */
record SwapInPlans(MmId mm, Va va, boolean write, FolioSizes sizes, Plan afterFailedAllocation) {
    /** Each folio that is read both whole and page by page doubles the number of outcomes, so there is a limit. */
    private static final int MAX_FOLIOS_READ_BOTH_WAYS = 3;

    /** A fault on an anonymous page ({@code do_swap_page}). */
    Plan anonymousFault() {
        return sequence(runOp(new SwapIn.Lookup(mm, va)), withState(this::readAndMapAnonymousPage));
    }

    private Plan readAndMapAnonymousPage(Machine afterLookup) {
        Plan map = new SwapInMapPlans(mm, va, write, afterFailedAllocation).mapPageOrFolio(afterLookup);
        return readUnlessCachedThen(this::readFolioOrPage, map);
    }

    /** {@code shmem_swapin_folio}, which leaves the page in the page cache. */
    Plan shmemFault() {
        return sequence(
                runOp(new Shmem.Lookup(mm, va)),
                readUnlessCachedThen(this::readPageThroughCache, runOp(new Shmem.SwapIn(mm))));
    }

    /** {@code finish} is left out if the allocation fails, or another task has read or freed the slot first. */
    private Plan readUnlessCachedThen(Function<SlotId, Plan> read, Plan finish) {
        Op readWithoutFrame = new SwapIn.Read(mm, Allocation.FAILED, /* bypass= */ false); // fails with ENOMEM
        Plan failedAllocation = sequence(runOp(readWithoutFrame), afterFailedAllocation);
        return withState(m -> {
            SwappingIn fault = m.call(mm, SwappingIn.class);
            boolean foundInSwapCache = fault.page() != null;
            if (foundInSwapCache) {
                return finish;
            }
            if (m.claimed(fault.slot())) {
                return WAIT; // another task is reading this slot
            }
            Plan readAndFinish = sequence(read.apply(fault.slot()), finish);
            // Retry can run only if another task has read or freed the slot meanwhile.
            return firstThatCanRun(runOp(new SwapIn.Retry(mm)), orInjectedFailure(readAndFinish, failedAllocation));
        });
    }

    // ---- the reads

    /**
     * Linux reads pages that were swapped out singly as one large folio if they happen to have consecutive slots. The
     * model does not know Linux's slots, so it tries both reads where it can.
     */
    private Plan readFolioOrPage(SlotId slot) {
        return withState(m -> {
            // A read can bypass the swap cache only on a synchronous device, and only if the slot has no other user.
            Plan pageRead = prefer(readPage(slot, /* bypass= */ true), readPageThroughCache(slot));
            Plan folioRead = prefer(readFolio(slot, /* bypass= */ true), readFolio(slot, /* bypass= */ false));
            if (!couldReadSmallPagesAsFolio(m)) {
                return prefer(folioRead, pageRead);
            }
            if (canTryBothReads(m, slot)) {
                return either(folioRead, pageRead);
            }
            return sequence(recordModelLimit(PlanLimit.ORDER_OF_SLOTS), prefer(folioRead, pageRead));
        });
    }

    /** A read through the swap cache is followed by readahead. */
    private Plan readPageThroughCache(SlotId slot) {
        return sequence(readPage(slot, /* bypass= */ false), new ReadaheadPlans(mm, va).afterRead());
    }

    private Plan readPage(SlotId slot, boolean bypass) {
        return Allocation.withFolioForSwapRead(slot, /* order= */ 0, page -> new SwapIn.Read(mm, page, bypass));
    }

    /** Reads the largest folio whose swap entries are consecutive. Only a synchronous device allows that. */
    private Plan readFolio(SlotId slot, boolean bypass) {
        return sizes.largestOrderThatCanRun(order -> when(
                m -> isSynchronousDevice(m) && hasConsecutiveEntries(m, order),
                Allocation.withFolioForSwapRead(slot, order, page -> new LargeSwapIn.Read(mm, page, order, bypass)),
                CANNOT_RUN));
    }

    // ---- when a large folio can be read

    /** Returns 0 if the test has enabled no large folios. */
    private int smallestEnabledOrder() {
        return sizes.hasSmallerOrders() ? FolioSizes.MIN_LARGE_ORDER : sizes.largestOrder();
    }

    /**
     * The aligned range must lie in one VMA, and its pages must have been swapped out singly and have left the swap
     * cache. Checking the smallest folio is enough, because each larger one contains it.
     */
    private boolean couldReadSmallPagesAsFolio(Machine m) {
        int order = smallestEnabledOrder();
        boolean hasLargeFolios = sizes.largestOrder() != 0;
        boolean isPmdOrder = order == Bounds.MAX_ORDER; // Linux never swaps in a folio of that size
        if (!hasLargeFolios || isPmdOrder || !isSynchronousDevice(m)) {
            return false;
        }
        Va start = FolioSizes.alignDown(va, order);
        if (!m.bounds().inRange(start, 1 << order)) {
            return false;
        }
        Vma vma = m.mm(mm).vmas().at(va);
        List<Va> range = new PageRange(mm, start, 1 << order).pages();
        return range.stream()
                .allMatch(page -> isUncachedSmallPage(m, page)
                        && Objects.equals(vma, m.mm(mm).vmas().get(page)));
    }

    private boolean canTryBothReads(Machine m, SlotId slot) {
        int order = smallestEnabledOrder();
        boolean hasOneLargeFolioSize = order == sizes.largestOrder();
        return hasOneLargeFolioSize && hasFewPagesSwappedSingly(m, order) && modelSlotsFormFolio(m, slot, order);
    }

    private boolean hasFewPagesSwappedSingly(Machine m, int order) {
        // The model gives small folios their own area of slots, so a slot tells how its page was swapped out.
        int pagesSwappedSingly = m.mm(mm)
                .ptes()
                .count(pte -> pte instanceof Pte.Swap entry && Allocation.isSlotForSmallFolios(m, entry.slot()));
        return pagesSwappedSingly <= MAX_FOLIOS_READ_BOTH_WAYS * (1 << order);
    }

    private boolean modelSlotsFormFolio(Machine m, SlotId slot, int order) {
        int folioPages = 1 << order;
        return hasConsecutiveEntries(m, order) && slot.index() % folioPages == va.index() % folioPages;
    }

    private boolean isUncachedSmallPage(Machine m, Va page) {
        return m.mm(mm).ptes().get(page) instanceof Pte.Swap entry
                && Allocation.isSlotForSmallFolios(m, entry.slot())
                && m.cachedAt(entry.slot()) == null;
    }

    /** Whether the swap device completes each I/O request at once, as zram does. */
    static boolean isSynchronousDevice(Machine m) {
        return m.bounds().profile().device() == Profile.Device.SYNC;
    }

    /** Whether the aligned range around the fault has swap entries for consecutive slots ({@code can_swapin_thp}). */
    private boolean hasConsecutiveEntries(Machine m, int order) {
        Va start = FolioSizes.alignDown(va, order);
        Pte.Swap head = m.mm(mm).swap(start);
        if (head == null || !m.bounds().inRange(start, 1 << order)) {
            return false;
        }
        for (int i = 1; i < 1 << order; i++) {
            Pte.Swap expected = new Pte.Swap(head.slot().plus(i), head.exclusive());
            if (!Objects.equals(m.mm(mm).swap(start.plus(i)), expected)) {
                return false;
            }
        }
        return true;
    }
}
