package dev.pagetwin.checker.litmus.plan;

import static dev.pagetwin.checker.litmus.plan.Plans.DONE;
import static dev.pagetwin.checker.litmus.plan.Plans.NEVER;
import static dev.pagetwin.checker.litmus.plan.Plans.WAIT;
import static dev.pagetwin.checker.litmus.plan.Plans.attempt;
import static dev.pagetwin.checker.litmus.plan.Plans.byRelease;
import static dev.pagetwin.checker.litmus.plan.Plans.either;
import static dev.pagetwin.checker.litmus.plan.Plans.first;
import static dev.pagetwin.checker.litmus.plan.Plans.given;
import static dev.pagetwin.checker.litmus.plan.Plans.meets;
import static dev.pagetwin.checker.litmus.plan.Plans.orFailing;
import static dev.pagetwin.checker.litmus.plan.Plans.prefer;
import static dev.pagetwin.checker.litmus.plan.Plans.sequence;
import static dev.pagetwin.checker.litmus.plan.Plans.take;
import static dev.pagetwin.checker.litmus.plan.Plans.when;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.fork.Cow;
import dev.pagetwin.spec.op.large.LargeSwapIn;
import dev.pagetwin.spec.op.large.WritableSwapIn;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.op.swap.FreeSwap;
import dev.pagetwin.spec.op.swap.SwapIn;
import dev.pagetwin.spec.op.swap.SwapInFree;
import dev.pagetwin.spec.state.Call.SwappingIn;
import dev.pagetwin.spec.state.Folio;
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
 *   <li>Map the page, and perhaps free its slot.
 * </ol>
 *
 * <p>A plan lists the operations of the specification that Linux takes for a call. It is built from the combinators of
 * {@link Plans}, in which {@code m} is the model's current state:
 *
 * <ul>
 *   <li>{@code take} runs an operation, and {@code attempt} does so only if its guard allows it.
 *   <li>{@code given} builds a plan from the state at that point.
 *   <li>{@code first} runs the first plan that can run, and {@code either} explores all of them.
 *   <li>{@code prefer} and {@code usuallyIf} follow Linux's usual policy, though another choice would be legal.
 *   <li>{@code byRelease} has one plan for Linux 6.12 and one for 7.3.
 *   <li>{@code orFailing} adds what happens if an allocation is made to fail.
 *   <li>{@code meets} notes a known difference from Linux, and {@code lacks} gives up on what is not modelled.
 * </ul>
 *
 * @param write whether the access is a write
 * @param sizes the folio sizes that the read may allocate
 * @param outOfMemory runs after a failed allocation
 */
record SwapInPlans(MmId mm, Va va, boolean write, FolioSizes sizes, Plan outOfMemory) {
    /**
     * The most ranges for which both a large and a small read are offered: see {@link #readLargeOrSmall}. Each doubles
     * the number of outcomes.
     */
    private static final int MOST_DOUBTFUL_RANGES = 3;

    /** A fault on an anonymous page ({@code do_swap_page}). */
    Plan anonymous() {
        Function<SlotId, Plan> read = slot -> given(m -> readLargeOrSmall(m, slot));
        return sequence(take(new SwapIn.Lookup(mm, va)), given(m -> readAndThen(read, mapAfterRead(m))));
    }

    /** {@code shmem_swapin_folio}, which leaves the page in the page cache. */
    Plan shmem() {
        return sequence(
                take(new Shmem.Lookup(mm, va)),
                readAndThen(slot -> readPage(slot, /* bypass= */ false), take(new Shmem.SwapIn(mm))));
    }

    /**
     * Reads the page unless the lookup has found it, and then runs {@code finish}. If the allocation fails, or another
     * task has handled the fault first, {@code finish} is left out.
     */
    private Plan readAndThen(Function<SlotId, Plan> read, Plan finish) {
        // A read into a null page stands for a failed allocation.
        Plan failure = sequence(take(new SwapIn.Read(mm, null, /* bypass= */ false)), outOfMemory);
        return given(m -> {
            // The state of this process's fault in progress.
            SwappingIn fault = m.call(mm, SwappingIn.class);
            boolean foundInSwapCache = fault.page() != null;
            if (foundInSwapCache) {
                return finish;
            }
            if (m.claimed(fault.slot())) {
                return WAIT; // another task is reading this slot
            }
            Plan readThenEnd = sequence(read.apply(fault.slot()), finish);
            return first(take(new SwapIn.Retry(mm)), orFailing(readThenEnd, failure));
        });
    }

    /** Reads one page. A read through the swap cache is followed by readahead. */
    private Plan readPage(SlotId slot, boolean bypass) {
        return sequence(
                Allocation.forSwapRead(slot, /* order= */ 0, page -> new SwapIn.Read(mm, page, bypass)),
                bypass ? DONE : new ReadaheadPlans(mm, va).afterRead());
    }

    /** Reads the largest folio whose swap entries are consecutive. Only a synchronous device allows that. */
    private Plan readLarge(SlotId slot, boolean bypass) {
        return sizes.largest(order -> when(
                m -> isSynchronousDevice(m) && hasConsecutiveEntries(m, order),
                Allocation.forSwapRead(slot, order, page -> new LargeSwapIn.Read(mm, page, order, bypass)),
                NEVER));
    }

    /**
     * Chooses between reading a large folio and a single page.
     *
     * <p>Pages that were swapped out singly come back as a large folio if they happen to have consecutive, aligned
     * slots. Linux may have given them other slots than the model, so the model cannot tell. It then offers both reads,
     * unless that would give too many outcomes. In that case it notes that it may differ from Linux.
     */
    private Plan readLargeOrSmall(Machine m, SlotId slot) {
        Plan small = prefer(readPage(slot, /* bypass= */ true), readPage(slot, /* bypass= */ false));
        Plan large = prefer(readLarge(slot, /* bypass= */ true), readLarge(slot, /* bypass= */ false));
        // The order of the smallest large folio that is enabled.
        int order = sizes.smaller() ? FolioSizes.LEAST_ORDER : sizes.order();
        if (!isRangeOfSmallPages(m, order)) {
            return prefer(large, small);
        }
        int smallPagesInSwap = m.mm(mm)
                .ptes()
                .count(pte -> pte instanceof Pte.Swap entry && Allocation.isForSmallFolios(m, entry.slot()));
        boolean hasOneLargeSize = order == sizes.order();
        int folioPages = 1 << order;
        boolean hasFewChoices = hasOneLargeSize && smallPagesInSwap <= MOST_DOUBTFUL_RANGES * folioPages;
        boolean isAligned = slot.index() % folioPages == va.index() % folioPages;
        if (hasFewChoices && hasConsecutiveEntries(m, order) && isAligned) {
            return either(large, small);
        }
        return sequence(meets(PlanLimit.ORDER_OF_SLOTS), prefer(large, small));
    }

    /**
     * Whether a large folio could be read here, although the pages were swapped out singly. That needs the whole
     * aligned range of this order around the fault to be small pages in swap, within one VMA.
     */
    private boolean isRangeOfSmallPages(Machine m, int order) {
        Va start = FolioSizes.alignDown(va, order);
        if (sizes.order() == 0
                || order == Bounds.MAX_ORDER
                || !isSynchronousDevice(m)
                || !m.bounds().inRange(start, 1 << order)) {
            return false;
        }
        Vma vma = m.mm(mm).vmas().at(va);
        List<Va> range = new Span(mm, start, 1 << order).pages();
        return range.stream()
                .allMatch(page -> isUncachedSmallPage(m, page)
                        && Objects.equals(vma, m.mm(mm).vmas().get(page)));
    }

    /** Whether a page was swapped out as a small folio, and is not in the swap cache. */
    private boolean isUncachedSmallPage(Machine m, Va page) {
        return m.mm(mm).ptes().get(page) instanceof Pte.Swap entry
                && Allocation.isForSmallFolios(m, entry.slot())
                && m.cachedAt(entry.slot()) == null;
    }

    private static boolean isSynchronousDevice(Machine m) {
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

    /**
     * Maps the page or its whole folio. A read fault usually sets the PTE first, and may free the slot afterwards. A
     * write fault usually frees the slot first, so that it can map the page writable.
     *
     * @param afterLookup the state in which the fault has looked into the swap cache
     */
    private Plan mapAfterRead(Machine afterLookup) {
        Plan mapWritable = take(new WritableSwapIn(mm, /* large= */ false));
        Plan freeSlotFirst =
                sequence(take(new SwapInFree.Slot(mm)), prefer(mapWritable, take(new SwapInFree.SetPte(mm))));
        Plan mapPage = prefer(mapWritable, take(new SwapIn.Map(mm)));
        Plan mapFolio = prefer(take(new WritableSwapIn(mm, /* large= */ true)), take(new LargeSwapIn.Map(mm)));
        // A large folio that reclaim has left in the swap cache is still anonymous. If it cannot be mapped whole, Linux
        // maps only the faulting page.
        boolean wasCached = afterLookup.call(mm, SwappingIn.class).page() != null;
        Plan setPteFirst =
                when(m -> wasCached && largeMapWouldFail(m), prefer(mapPage, mapFolio), prefer(mapFolio, mapPage));
        Plan noteDifferenceFromLinux =
                when(this::isSoleMapperButNotExclusive, byRelease(meets(PlanLimit.SWAP_IN_TAKEOVER), DONE));
        if (!write) {
            return sequence(
                    prefer(setPteFirst, freeSlotFirst), given(m -> freeSlot(afterLookup, m)), noteDifferenceFromLinux);
        }
        // A write fault also makes the PTEs that it has installed dirty.
        return given(before -> sequence(
                prefer(freeSlotFirst, setPteFirst),
                given(m -> FaultPlans.dirty(mm, FaultPlans.newCleanPtes(mm, before, m))),
                given(m -> freeSlot(before, m)),
                wasCached ? copyIfQueuedForMlock() : DONE,
                noteDifferenceFromLinux));
    }

    /**
     * Linux 7.3 handles a write to a non-exclusive page in two steps: it maps the page read-only, and then takes a COW
     * fault. In a locked VMA, the first step may queue the folio to be mlocked, if it has been mapped before. The queue
     * holds a reference to the folio, which forces the COW fault to copy the page.
     */
    private Plan copyIfQueuedForMlock() {
        return given(m -> {
            Pte.Present pte = m.mm(mm).present(va);
            if (pte == null
                    || m.page(pte.page()).exclusive()
                    || !m.mm(mm).vmas().at(va).locked()) {
                return DONE;
            }
            Plan copy = sequence(
                    Allocation.page(page -> new Cow.Copy(mm, va, page, /* busy= */ true), outOfMemory),
                    attempt(new Cow.Map(mm)));
            return byRelease(DONE, either(DONE, copy));
        });
    }

    /** Whether the operation that maps the whole large folio is allowed now, but would end without mapping it. */
    private boolean largeMapWouldFail(Machine m) {
        Op map = new LargeSwapIn.Map(mm);
        return map.guard(m) == null && !map.step(m).result().equals(Result.OK);
    }

    /**
     * Whether the fault has freed the slot of a page that only this process maps, and no COW is going to make that page
     * exclusive. Linux 6.12 may then make the page exclusive during the fault itself. The model does not do that.
     */
    private boolean isSoleMapperButNotExclusive(Machine m) {
        Pte.Present pte = m.mm(mm).present(va);
        if (pte == null || m.page(pte.page()).exclusive()) {
            return false;
        }
        Folio folio = m.folio(pte.page());
        boolean noCowFollows = folio.large() || !write;
        return noCowFollows
                && !folio.cached()
                && !folio.ksm()
                && !Rmap.of(m, pte.page()).isShared(m);
    }

    /**
     * Frees the slot of the page that was just mapped, where {@code should_try_to_free_swap} would: in a locked VMA, or
     * if swap is full. See {@link #freeSlotOfUnlocked} for the other cases.
     */
    private Plan freeSlot(Machine before, Machine m) {
        Pte.Present pte = m.mm(mm).present(va);
        // guard() returns the reason why an operation cannot run, or null if it can.
        if (pte == null || new FreeSwap(pte.page()).guard(m) != null) {
            return DONE;
        }
        Rmap rmap = Rmap.of(m, pte.page());
        Plan free = take(new FreeSwap(rmap.head()));
        boolean isSwapFull = Allocation.hasOneSlot(m);
        if (m.mm(mm).vmas().at(va).locked() || isSwapFull) {
            return prefer(free, DONE);
        }
        // Linux also frees the slot of an mlocked folio. But a folio that was read from swap into another locked VMA
        // may lack PG_mlocked, so the slot may be freed or kept.
        Plan unlocked = freeSlotOfUnlocked(before, m, rmap, free);
        return rmap.isMlocked(m) ? either(free, unlocked) : unlocked;
    }

    /**
     * Decides whether to run {@code free} in a VMA that is not locked. A write by the only mapper frees the slot. Linux
     * 7.3 also frees every slot on a synchronous device.
     */
    private Plan freeSlotOfUnlocked(Machine before, Machine m, Rmap rmap, Plan free) {
        if (write && !rmap.isShared(m)) {
            // Linux 6.12 goes by the folio's reference count, so other PTEs of a large folio make it keep the slot.
            return before.mappingsOfFolio(rmap.head()) > 0 ? byRelease(DONE, free) : prefer(free, DONE);
        }
        return isSynchronousDevice(m) ? byRelease(DONE, free) : prefer(DONE, free);
    }
}
