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

/** Builds the {@link Plan} for the end of {@code do_swap_page}: sets the PTE, and perhaps frees the swap slot. */
record SwapInMapPlans(MmId mm, Va va, boolean write, Plan afterFailedAllocation) {
    /** @param afterLookup the state just after the fault has looked the slot up in the swap cache */
    Plan mapPageOrFolio(Machine afterLookup) {
        SwappingIn fault = afterLookup.call(mm, SwappingIn.class);
        boolean wasInSwapCache = fault.page() != null;
        if (write) {
            return withState(beforeMap -> finishWriteFault(beforeMap, wasInSwapCache));
        }
        return finishReadFault(afterLookup, wasInSwapCache);
    }

    /** A read fault usually sets the PTE first, and may free the slot afterwards. */
    private Plan finishReadFault(Machine afterLookup, boolean wasInSwapCache) {
        return sequence(
                prefer(setPteOnly(wasInSwapCache), freeSlotThenSetPte()),
                withState(m -> freeSlotIfLinuxWould(afterLookup, m)),
                recordIfExclusiveFlagIsUnknown());
    }

    /** A write fault usually frees the slot first, so that it can map the page writable. */
    private Plan finishWriteFault(Machine beforeMap, boolean wasInSwapCache) {
        return sequence(
                prefer(freeSlotThenSetPte(), setPteOnly(wasInSwapCache)),
                // The model has installed clean PTEs. A write fault makes the writable ones dirty.
                withState(m -> FaultPlans.dirtyPtes(mm, FaultPlans.newCleanPtes(mm, beforeMap, m))),
                withState(m -> freeSlotIfLinuxWould(beforeMap, m)),
                wasInSwapCache ? withState(this::copyIfQueuedForMlock) : DO_NOTHING,
                recordIfExclusiveFlagIsUnknown());
    }

    // ---- setting the PTE

    private Plan freeSlotThenSetPte() {
        Plan mapWritable = runOp(new WritableSwapIn(mm, /* large= */ false));
        return sequence(runOp(new SwapInFree.Slot(mm)), prefer(mapWritable, runOp(new SwapInFree.SetPte(mm))));
    }

    private Plan setPteOnly(boolean wasInSwapCache) {
        Plan mapPage = prefer(runOp(new WritableSwapIn(mm, /* large= */ false)), runOp(new SwapIn.Map(mm)));
        Plan mapFolio = prefer(runOp(new WritableSwapIn(mm, /* large= */ true)), runOp(new LargeSwapIn.Map(mm)));
        // If a large folio from the swap cache cannot be mapped whole, Linux maps only the faulting page.
        return when(m -> wasInSwapCache && largeMapWouldFail(m), prefer(mapPage, mapFolio), prefer(mapFolio, mapPage));
    }

    /**
     * Mapping the whole folio fails if the swap entries around the fault no longer match it. A rejection is no failure.
     */
    private boolean largeMapWouldFail(Machine m) {
        Op map = new LargeSwapIn.Map(mm);
        return isAllowed(map, m) && !map.step(m).result().equals(Result.OK);
    }

    private static boolean isAllowed(Op op, Machine m) {
        return op.guard(m) == null;
    }

    // ---- freeing the slot afterwards

    /** Follows {@code should_try_to_free_swap}. Only a write fault needs {@code beforeMap}. */
    private Plan freeSlotIfLinuxWould(Machine beforeMap, Machine m) {
        Pte.Present pte = m.mm(mm).present(va);
        if (pte == null || !isAllowed(new FreeSwap(pte.page()), m)) {
            return DO_NOTHING;
        }
        Rmap rmap = Rmap.of(m, pte.page());
        Plan freeSlot = runOp(new FreeSwap(rmap.head()));
        // A device with just one slot is full, since this page has that slot.
        boolean isSwapFull = Allocation.swapHasOnlyOneSlot(m);
        if (isVmaLocked(m) || isSwapFull) {
            return usually(freeSlot);
        }
        Plan ordinaryCase = keepOrFreeSlotInOrdinaryCase(beforeMap, m, rmap);
        // If another VMA is locked, Linux frees the slot if the folio has PG_mlocked, which it may lack after a
        // swap-in.
        return rmap.isMlocked(m) ? either(freeSlot, ordinaryCase) : ordinaryCase;
    }

    private Plan keepOrFreeSlotInOrdinaryCase(Machine beforeMap, Machine m, Rmap rmap) {
        Plan freeSlot = runOp(new FreeSwap(rmap.head()));
        Plan freeSlotOnlyOnLinux73 = onLinux612Or73(DO_NOTHING, freeSlot);
        if (write && !rmap.isShared(m)) {
            // A write by the only mapper frees the slot. But Linux 6.12 goes by the reference count, and so keeps it if
            // other PTEs already mapped the large folio.
            boolean hadOtherPtes = beforeMap.mappingsOfFolio(rmap.head()) > 0;
            return hadOtherPtes ? freeSlotOnlyOnLinux73 : usually(freeSlot);
        }
        // The slot is usually kept, but Linux 7.3 frees every slot on a synchronous device, such as zram.
        return SwapInPlans.isSynchronousDevice(m) ? freeSlotOnlyOnLinux73 : usuallyNot(freeSlot);
    }

    private boolean isVmaLocked(Machine m) {
        return m.mm(mm).vmas().at(va).locked();
    }

    // ---- where Linux 6.12 and 7.3 differ, for a page that is not exclusive (PG_anon_exclusive is clear)

    /**
     * Linux 7.3 maps a non-exclusive page read-only, and then takes a COW fault. In a locked VMA, the first step may
     * queue a folio that was mapped before to be mlocked, and the queue's reference forces a copy.
     */
    private Plan copyIfQueuedForMlock(Machine m) {
        Pte.Present pte = m.mm(mm).present(va);
        if (pte == null || m.page(pte.page()).exclusive() || !isVmaLocked(m)) {
            return DO_NOTHING;
        }
        // "busy" stands for the reference that the queue holds.
        Plan allocateAndCopy =
                Allocation.withFreePage(page -> new Cow.Copy(mm, va, page, /* busy= */ true), afterFailedAllocation);
        Plan cowFault = sequence(allocateAndCopy, runOpIfPossible(new Cow.Map(mm)));
        // Linux 6.12 never copies here. Linux 7.3 may or may not.
        return onLinux612Or73(DO_NOTHING, either(DO_NOTHING, cowFault));
    }

    /** If only this process uses the page, Linux 6.12 may make it exclusive during the fault. The model does not. */
    private Plan recordIfExclusiveFlagIsUnknown() {
        return when(
                this::isSoleMapperButNotExclusive,
                onLinux612Or73(recordModelLimit(PlanLimit.SWAP_IN_TAKEOVER), DO_NOTHING));
    }

    /** Whether the page will stay non-exclusive, although only this process maps it and its slot has been freed. */
    private boolean isSoleMapperButNotExclusive(Machine m) {
        Pte.Present pte = m.mm(mm).present(va);
        if (pte == null || m.page(pte.page()).exclusive()) {
            return false;
        }
        Folio folio = m.folio(pte.page());
        if (write && !folio.large()) {
            return false; // a COW fault follows, and makes the page exclusive in the model too
        }
        return !folio.cached() && !folio.ksm() && !Rmap.of(m, pte.page()).isShared(m);
    }
}
