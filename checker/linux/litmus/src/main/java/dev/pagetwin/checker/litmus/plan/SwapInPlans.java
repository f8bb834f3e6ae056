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

/**
 * Builds the {@link Plan} of a fault on a page in swap. The fault has three stages:
 *
 * <ol>
 *   <li>Look the slot up in the swap cache.
 *   <li>If the page is not there, read it: alone or as part of a large folio, and through the swap cache or bypassing
 *       it.
 *   <li>Map the page, and perhaps free its slot. For an anonymous page, {@link SwapInMapPlans} does that.
 * </ol>
 *
 * <p>A plan says which operations of the specification Linux runs, and in what order ({@link Plans}). {@code
 * prefer(a, b)} says that both are correct, and that Linux normally does {@code a} if it can. {@code either(a, b)} says
 * that tests must try both. {@code m} is always the state of the model.
 *
 * @param write whether the access is a write
 * @param sizes the folio sizes that the read may allocate
 * @param afterFailedAllocation what runs if the fault cannot allocate a page
 */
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

    /**
     * Reads the page unless the lookup has found it, and then runs {@code finish}. If the allocation fails, or another
     * task has read or freed the slot first, {@code finish} is left out.
     */
    private Plan readUnlessCachedThen(Function<SlotId, Plan> read, Plan finish) {
        Op readWithoutFrame = new SwapIn.Read(mm, Allocation.FAILED, /* bypass= */ false); // fails with ENOMEM
        Plan failedAllocation = sequence(runOp(readWithoutFrame), afterFailedAllocation);
        return withState(m -> {
            // The state of this process's fault in progress.
            SwappingIn fault = m.call(mm, SwappingIn.class);
            boolean foundInSwapCache = fault.page() != null;
            if (foundInSwapCache) {
                return finish;
            }
            if (m.claimed(fault.slot())) {
                return WAIT; // another task is reading this slot
            }
            Plan readAndFinish = sequence(read.apply(fault.slot()), finish);
            // Retry can run only if another task has read or freed the slot meanwhile. Otherwise read the page.
            return firstThatCanRun(runOp(new SwapIn.Retry(mm)), orInjectedFailure(readAndFinish, failedAllocation));
        });
    }

    // ---- the reads

    /**
     * Reads a large folio if possible, and otherwise a single page.
     *
     * <p>There is one hard case. Say that pages 0 to 3 were swapped out one by one. If Linux happened to give them the
     * slots 8 to 11, it reads them back as one large folio. With the slots 8, 10, 9 and 11 it reads a single page. The
     * model does not know which slots Linux gave them, so it tries both reads where it can.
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
            // Make just one read, and report the results that depend on this choice as unknown.
            return sequence(recordModelLimit(PlanLimit.ORDER_OF_SLOTS), prefer(folioRead, pageRead));
        });
    }

    /** A read through the swap cache is followed by readahead. */
    private Plan readPageThroughCache(SlotId slot) {
        return sequence(readPage(slot, /* bypass= */ false), new ReadaheadPlans(mm, va).afterRead());
    }

    /** Reads one page. With {@code bypass}, the page does not enter the swap cache. */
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

    /** The order of the smallest large folio that the test has enabled, or 0 if it has enabled none. */
    private int smallestEnabledOrder() {
        return sizes.hasSmallerOrders() ? FolioSizes.MIN_LARGE_ORDER : sizes.largestOrder();
    }

    /**
     * Whether Linux could read a large folio here, although the pages were swapped out singly. For that, the aligned
     * range around the fault must lie in one VMA. Each of its pages must have been swapped out singly, and must have
     * left the swap cache. Checking the smallest folio is enough, because each larger one contains it.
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

    /** Whether the model can read a large folio here as well as a single page, without getting too many outcomes. */
    private boolean canTryBothReads(Machine m, SlotId slot) {
        int order = smallestEnabledOrder();
        boolean hasOneLargeFolioSize = order == sizes.largestOrder();
        return hasOneLargeFolioSize && hasFewPagesSwappedSingly(m, order) && modelSlotsFormFolio(m, slot, order);
    }

    /** Whether the process's pages that were swapped out singly fit into {@link #MAX_FOLIOS_READ_BOTH_WAYS} folios. */
    private boolean hasFewPagesSwappedSingly(Machine m, int order) {
        // The model gives small folios their own area of slots, so a slot tells how its page was swapped out.
        int pagesSwappedSingly = m.mm(mm)
                .ptes()
                .count(pte -> pte instanceof Pte.Swap entry && Allocation.isSlotForSmallFolios(m, entry.slot()));
        return pagesSwappedSingly <= MAX_FOLIOS_READ_BOTH_WAYS * (1 << order);
    }

    /** Whether the slots that the model has given the pages around the fault are consecutive and aligned. */
    private boolean modelSlotsFormFolio(Machine m, SlotId slot, int order) {
        int folioPages = 1 << order;
        return hasConsecutiveEntries(m, order) && slot.index() % folioPages == va.index() % folioPages;
    }

    /** Whether a page was swapped out as a small folio, and is not in the swap cache. */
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
