package dev.pagetwin.checker.litmus.plan;

import static dev.pagetwin.checker.litmus.plan.Plans.DO_NOTHING;
import static dev.pagetwin.checker.litmus.plan.Plans.either;
import static dev.pagetwin.checker.litmus.plan.Plans.onLinux612Or73;
import static dev.pagetwin.checker.litmus.plan.Plans.prefer;
import static dev.pagetwin.checker.litmus.plan.Plans.recordModelLimit;
import static dev.pagetwin.checker.litmus.plan.Plans.runOp;
import static dev.pagetwin.checker.litmus.plan.Plans.runOpIfPossible;
import static dev.pagetwin.checker.litmus.plan.Plans.sequence;
import static dev.pagetwin.checker.litmus.plan.Plans.usually;
import static dev.pagetwin.checker.litmus.plan.Plans.usuallyNot;
import static dev.pagetwin.checker.litmus.plan.Plans.when;
import static dev.pagetwin.checker.litmus.plan.Plans.withState;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.fork.Cow;
import dev.pagetwin.spec.op.large.LargeSwapIn;
import dev.pagetwin.spec.op.large.WritableSwapIn;
import dev.pagetwin.spec.op.swap.FreeSwap;
import dev.pagetwin.spec.op.swap.SwapIn;
import dev.pagetwin.spec.op.swap.SwapInFree;
import dev.pagetwin.spec.state.Call.SwappingIn;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;

/**
 * Builds the {@link Plan} for the last stage of a fault on an anonymous page in swap: the page has been found or read,
 * and is now mapped. Its swap slot may be freed before or after that. {@link SwapInPlans} has the earlier stages.
 *
 * <p>A plan says which operations of the specification Linux runs, and in what order. Among the combinators of {@link
 * Plans}, {@code either} explores all of its arguments. {@code prefer} normally takes the first argument that the state
 * allows, but lets a kernel take another. {@code usually(p)} prefers {@code p} to doing nothing, and {@code
 * usuallyNot(p)} is the opposite.
 *
 * <p>{@code m} is always the state of the model. {@code op.guard(m)} is null if that state allows the operation. A page
 * is <em>exclusive</em> if it has {@code PG_anon_exclusive}.
 *
 * @param write whether the access is a write
 * @param afterFailedAllocation what runs if the fault cannot allocate a page
 */
record SwapInMapPlans(MmId mm, Va va, boolean write, Plan afterFailedAllocation) {
    /**
     * Maps the page or its whole folio. A read fault usually sets the PTE first, and may free the slot afterwards. A
     * write fault usually frees the slot first, so that it can map the page writable.
     *
     * @param afterLookup the state just after the fault has looked the slot up in the swap cache
     */
    Plan mapAfterRead(Machine afterLookup) {
        SwappingIn fault = afterLookup.call(mm, SwappingIn.class);
        boolean wasInSwapCache = fault.page() != null;
        Plan freeSlotFirst = freeSlotThenSetPte();
        Plan setPteFirst = setPteWhileSlotIsHeld(wasInSwapCache);
        // Linux 6.12 may make the page exclusive during the fault itself, and the model does not. Record that, so that
        // the results that it affects are reported as unknown.
        Plan recordDifferenceFromLinux612 = when(
                this::isSoleMapperButNotExclusive,
                onLinux612Or73(recordModelLimit(PlanLimit.SWAP_IN_TAKEOVER), DO_NOTHING));
        if (!write) {
            return sequence(
                    prefer(setPteFirst, freeSlotFirst),
                    withState(afterMap -> freeSlotIfLinuxWould(afterLookup, afterMap)),
                    recordDifferenceFromLinux612);
        }
        return withState(beforeMap -> sequence(
                prefer(freeSlotFirst, setPteFirst),
                // The model has installed clean PTEs. A write fault makes the writable ones dirty.
                withState(m -> FaultPlans.dirtyPtes(mm, FaultPlans.newCleanPtes(mm, beforeMap, m))),
                withState(m -> freeSlotIfLinuxWould(beforeMap, m)),
                wasInSwapCache ? copyIfQueuedForMlock() : DO_NOTHING,
                recordDifferenceFromLinux612));
    }

    /** Frees the slot, and then maps the page, writable if possible. */
    private Plan freeSlotThenSetPte() {
        Plan mapWritable = runOp(new WritableSwapIn(mm, /* large= */ false));
        return sequence(runOp(new SwapInFree.Slot(mm)), prefer(mapWritable, runOp(new SwapInFree.SetPte(mm))));
    }

    /** Maps the whole folio or only the faulting page, writable if possible, and does not free the slot. */
    private Plan setPteWhileSlotIsHeld(boolean wasInSwapCache) {
        Plan mapPage = prefer(runOp(new WritableSwapIn(mm, /* large= */ false)), runOp(new SwapIn.Map(mm)));
        Plan mapFolio = prefer(runOp(new WritableSwapIn(mm, /* large= */ true)), runOp(new LargeSwapIn.Map(mm)));
        // If a large folio from the swap cache cannot be mapped whole, Linux maps only the faulting page.
        return when(m -> wasInSwapCache && largeMapWouldFail(m), prefer(mapPage, mapFolio), prefer(mapFolio, mapPage));
    }

    /** Whether the operation that maps the whole large folio is allowed now, but would end without mapping it. */
    private boolean largeMapWouldFail(Machine m) {
        Op map = new LargeSwapIn.Map(mm);
        boolean isAllowed = map.guard(m) == null;
        return isAllowed && !map.step(m).result().equals(Result.OK);
    }

    /**
     * Whether the page will stay non-exclusive, although only this process maps it and its slot has been freed.
     */
    private boolean isSoleMapperButNotExclusive(Machine m) {
        Pte.Present pte = m.mm(mm).present(va);
        if (pte == null || m.page(pte.page()).exclusive()) {
            return false;
        }
        Folio folio = m.folio(pte.page());
        // After a write to a small page, a COW fault follows and makes the page exclusive.
        boolean noCowFollows = folio.large() || !write;
        return noCowFollows
                && !folio.cached()
                && !folio.ksm()
                && !Rmap.of(m, pte.page()).isShared(m);
    }

    /**
     * Frees the slot of the page that was just mapped, if {@code should_try_to_free_swap} would. Linux always tries
     * that in a locked VMA, or if swap is full. {@link #freeSlotInUnlockedVma} decides the other cases.
     *
     * @param beforeMap the state before the page was mapped
     */
    private Plan freeSlotIfLinuxWould(Machine beforeMap, Machine m) {
        Pte.Present pte = m.mm(mm).present(va);
        if (pte == null) {
            return DO_NOTHING;
        }
        boolean canFreeSlot = new FreeSwap(pte.page()).guard(m) == null;
        if (!canFreeSlot) {
            return DO_NOTHING;
        }
        Rmap rmap = Rmap.of(m, pte.page());
        Plan freeSlot = runOp(new FreeSwap(rmap.head()));
        // A device with just one slot is full, since this page has that slot.
        boolean isSwapFull = Allocation.swapHasOnlyOneSlot(m);
        if (m.mm(mm).vmas().at(va).locked() || isSwapFull) {
            return usually(freeSlot);
        }
        // This VMA is not locked, but another VMA that maps the folio may be. Linux then frees the slot if the folio
        // has PG_mlocked. A folio that was read from swap may lack that flag, so both results are explored.
        Plan asIfUnlocked = freeSlotInUnlockedVma(beforeMap, m, rmap, freeSlot);
        return rmap.isMlocked(m) ? either(freeSlot, asIfUnlocked) : asIfUnlocked;
    }

    /**
     * Decides whether to run {@code freeSlot} in a VMA that is not locked. A write by the only mapper frees the slot.
     * Linux 7.3 also frees every slot on a synchronous device, such as zram.
     */
    private Plan freeSlotInUnlockedVma(Machine beforeMap, Machine m, Rmap rmap, Plan freeSlot) {
        if (write && !rmap.isShared(m)) {
            // Linux 6.12 looks at the folio's reference count. So it keeps the slot if other PTEs map the large folio.
            boolean hasOtherPtes = beforeMap.mappingsOfFolio(rmap.head()) > 0;
            return hasOtherPtes ? onLinux612Or73(DO_NOTHING, freeSlot) : usually(freeSlot);
        }
        // Otherwise the slot is usually kept, except by Linux 7.3 on a synchronous device.
        return SwapInPlans.isSynchronousDevice(m) ? onLinux612Or73(DO_NOTHING, freeSlot) : usuallyNot(freeSlot);
    }

    /**
     * Makes the copy that Linux 7.3 may make after a write fault in a locked VMA.
     *
     * <p>Linux 7.3 handles a write to a non-exclusive page in two steps: it maps the page read-only, and then takes a
     * COW fault. If the VMA is locked and the folio has been mapped before, the first step may queue the folio to be
     * mlocked. The queue holds a reference to the folio, which forces the COW fault to copy the page.
     */
    private Plan copyIfQueuedForMlock() {
        return withState(m -> {
            Pte.Present pte = m.mm(mm).present(va);
            if (pte == null
                    || m.page(pte.page()).exclusive()
                    || !m.mm(mm).vmas().at(va).locked()) {
                return DO_NOTHING;
            }
            // "busy" stands for the reference that the queue holds.
            Plan copy = sequence(
                    Allocation.withFreePage(
                            page -> new Cow.Copy(mm, va, page, /* busy= */ true), afterFailedAllocation),
                    runOpIfPossible(new Cow.Map(mm)));
            // Linux 6.12 never copies here. Linux 7.3 may or may not.
            return onLinux612Or73(DO_NOTHING, either(DO_NOTHING, copy));
        });
    }
}
