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
 * <p>A plan lists the operations of the specification that Linux takes for a call. Below, {@code m} is the model's
 * state. This file builds plans with these combinators of {@link Plans}:
 *
 * <ul>
 *   <li>{@code take(op)} runs an operation. It waits if a lock is held, and cannot run if the operation is rejected
 *       for another reason.
 *   <li>{@code attempt(op)} runs an operation if it is allowed, and otherwise does nothing.
 *   <li>{@code DONE} does nothing.
 *   <li>{@code NEVER} cannot run.
 *   <li>{@code WAIT} waits for another task.
 *   <li>{@code sequence(a, b)} runs {@code a} and then {@code b}.
 *   <li>{@code given(m -> plan)} builds a plan only when it is reached, from the state at that time.
 *   <li>{@code when(test, a, b)} runs {@code a} if the test holds, and otherwise {@code b}, if there is a
 *       {@code b}.
 *   <li>{@code first(a, b)} runs {@code a} if it can run, and otherwise {@code b}.
 *   <li>{@code either(a, b)} explores both {@code a} and {@code b}, since Linux may do either.
 *   <li>{@code prefer(a, b)} runs {@code a} if it can run, and otherwise {@code b}, as Linux usually does. A check
 *       that allows every kernel policy explores both. So {@code prefer(DONE, a)} means "a is allowed, but unusual".
 *   <li>{@code byRelease(a, b)} runs {@code a} for Linux 6.12, and {@code b} for Linux 7.3.
 *   <li>{@code orFailing(a, b)} runs {@code a}. If the test injects allocation failures, it also explores
 *       {@code b}, the failing case.
 *   <li>{@code meets(limit)} records that the model is known to differ from Linux here, and goes on.
 * </ul>
 *
 * <p>{@link Allocation} picks a free page frame, and takes the operation that the lambda makes for that frame. A page
 * is <em>exclusive</em> if it has {@code PG_anon_exclusive}, and a folio is {@code cached()} if it is in the swap
 * cache.
 *
 * @param write whether the access is a write
 * @param sizes the folio sizes that the read may allocate
 * @param outOfMemory runs after a failed allocation
 */
record SwapInPlans(MmId mm, Va va, boolean write, FolioSizes sizes, Plan outOfMemory) {
    /**
     * Limits how often {@link #readLargeOrSmall} explores both a large and a small read, since each time doubles the
     * number of outcomes. The process may have enough small pages in swap to fill this many large folios.
     */
    private static final int MOST_DOUBTFUL_RANGES = 3;

    /** A fault on an anonymous page ({@code do_swap_page}). */
    Plan anonymous() {
        Function<SlotId, Plan> read = slot -> given(m -> readLargeOrSmall(m, slot));
        // The plans for the read and the mapping depend on what the lookup has found, so they are built after it.
        Plan readAndMap = given(afterLookup -> readAndThen(read, mapAfterRead(afterLookup)));
        return sequence(take(new SwapIn.Lookup(mm, va)), readAndMap);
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
            // Retry can run only if another task has handled the fault meanwhile. Otherwise read the page.
            return first(take(new SwapIn.Retry(mm)), orFailing(readThenEnd, failure));
        });
    }

    /**
     * Reads one page. With {@code bypass}, the read bypasses the swap cache. A read through the swap cache is followed
     * by readahead.
     */
    private Plan readPage(SlotId slot, boolean bypass) {
        return sequence(
                Allocation.forSwapRead(slot, /* order= */ 0, page -> new SwapIn.Read(mm, page, bypass)),
                bypass ? DONE : new ReadaheadPlans(mm, va).afterRead());
    }

    /** Reads the largest folio whose swap entries are consecutive. Only a synchronous device allows that. */
    private Plan readLarge(SlotId slot, boolean bypass) {
        // largest() tries the plan for each enabled folio order, from the largest down, until one can run.
        return sizes.largest(order -> when(
                m -> isSynchronousDevice(m) && hasConsecutiveEntries(m, order),
                Allocation.forSwapRead(slot, order, page -> new LargeSwapIn.Read(mm, page, order, bypass)),
                NEVER));
    }

    /**
     * Chooses between reading a large folio and a single page.
     *
     * <p>Pages that were swapped out singly come back as a large folio if they happen to have consecutive, aligned
     * slots. The model does not know which slots Linux has given them. So the plan explores both reads. If that would
     * give too many outcomes, or if the model's own slots allow no large read, the plan records that it may differ from
     * Linux.
     */
    private Plan readLargeOrSmall(Machine m, SlotId slot) {
        // Each kind of read bypasses the swap cache if it can.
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
        // No large read is possible without large folios, at the size of a PMD, from an asynchronous device, or past
        // the end of the address space.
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
        // There are two orders. "freeSlotFirst" frees the slot and then sets the PTE. "setPteFirst" maps the page or
        // the folio while it still has its slot. Both map the page writable where they can.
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
        // For Linux 6.12 only, record that the kernel may make the page exclusive where the model does not.
        Plan noteDifferenceFromLinux =
                when(this::isSoleMapperButNotExclusive, byRelease(meets(PlanLimit.SWAP_IN_TAKEOVER), DONE));
        if (!write) {
            Plan freeSlotAfterwards = given(afterMap -> freeSlot(afterLookup, afterMap));
            return sequence(prefer(setPteFirst, freeSlotFirst), freeSlotAfterwards, noteDifferenceFromLinux);
        }
        // A write fault maps the page, makes the PTEs that it has installed dirty, and frees the slot if that is still
        // to do. "before" is the state before the page is mapped.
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
            // "busy" stands for the reference that the queue holds.
            Plan copy = sequence(
                    Allocation.page(page -> new Cow.Copy(mm, va, page, /* busy= */ true), outOfMemory),
                    attempt(new Cow.Map(mm)));
            // Linux 6.12 never copies here. Linux 7.3 may or may not.
            return byRelease(DONE, either(DONE, copy));
        });
    }

    /** Whether the operation that maps the whole large folio is allowed now, but would end without mapping it. */
    private boolean largeMapWouldFail(Machine m) {
        Op map = new LargeSwapIn.Map(mm);
        // guard() returns the reason why an operation cannot run, or null. step() only previews the operation.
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
     *
     * @param before the state before the page was mapped
     */
    private Plan freeSlot(Machine before, Machine m) {
        Pte.Present pte = m.mm(mm).present(va);
        // guard() returns the reason why an operation cannot run, or null if it can.
        if (pte == null || new FreeSwap(pte.page()).guard(m) != null) {
            return DONE;
        }
        Rmap rmap = Rmap.of(m, pte.page());
        Plan free = take(new FreeSwap(rmap.head()));
        // A device with just one slot is full, since this page has that slot.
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
        // Otherwise the slot is usually kept, except by Linux 7.3 on a synchronous device.
        return isSynchronousDevice(m) ? byRelease(DONE, free) : prefer(DONE, free);
    }
}
