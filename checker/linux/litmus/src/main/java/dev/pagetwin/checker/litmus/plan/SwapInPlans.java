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
import java.util.Objects;
import java.util.function.Function;

/** A fault on a page in swap. */
record SwapInPlans(MmId mm, Va va, boolean write, FolioSizes sizes, Plan outOfMemory) {
    /** Each further range that may come back as a large folio doubles the number of outcomes. */
    private static final int MOST_DOUBTFUL_RANGES = 3;

    /** {@code do_swap_page}. */
    Plan anonymous() {
        Function<SlotId, Plan> read = slot -> given(m -> read(m, slot));
        return sequence(take(new SwapIn.Lookup(mm, va)), given(m -> readAndThen(read, map(m))));
    }

    /** {@code shmem_swapin_folio}, which leaves the page in the page cache. */
    Plan shmem() {
        return sequence(
                take(new Shmem.Lookup(mm, va)),
                readAndThen(slot -> readPage(slot, /* bypass= */ false), take(new Shmem.SwapIn(mm))));
    }

    /** Reads the page unless the lookup has found it. If that fails, or another task was faster, the fault ends. */
    private Plan readAndThen(Function<SlotId, Plan> read, Plan end) {
        Plan failure = sequence(take(new SwapIn.Read(mm, null, /* bypass= */ false)), outOfMemory);
        return given(m -> {
            SwappingIn fault = m.call(mm, SwappingIn.class);
            if (fault.page() != null) {
                return end;
            }
            return m.claimed(fault.slot())
                    ? WAIT
                    : first(take(new SwapIn.Retry(mm)), orFailing(sequence(read.apply(fault.slot()), end), failure));
        });
    }

    private Plan readPage(SlotId slot, boolean bypass) {
        return sequence(
                Allocation.forSwapRead(slot, 0, page -> new SwapIn.Read(mm, page, bypass)),
                bypass ? DONE : new ReadaheadPlans(mm, va).afterRead());
    }

    private Plan readLarge(SlotId slot, boolean bypass) {
        return sizes.largest(order -> when(
                m -> m.bounds().profile().device() == Profile.Device.SYNC && hasConsecutiveEntries(m, order),
                Allocation.forSwapRead(slot, order, page -> new LargeSwapIn.Read(mm, page, order, bypass)),
                NEVER));
    }

    /**
     * Small pages come back as a large folio if they happen to have consecutive, aligned slots. Linux's are not the
     * model's.
     */
    private Plan read(Machine m, SlotId slot) {
        Plan small = prefer(readPage(slot, /* bypass= */ true), readPage(slot, /* bypass= */ false));
        Plan large = prefer(readLarge(slot, /* bypass= */ true), readLarge(slot, /* bypass= */ false));
        int order = sizes.smaller() ? FolioSizes.LEAST_ORDER : sizes.order();
        if (!isRangeOfSmallPages(m, order)) {
            return prefer(large, small);
        }
        int smallPages = m.mm(mm)
                .ptes()
                .count(pte -> pte instanceof Pte.Swap entry && Allocation.isForSmallFolios(m, entry.slot()));
        boolean hasFewChoices = order == sizes.order() && smallPages <= MOST_DOUBTFUL_RANGES << order;
        return hasFewChoices
                        && hasConsecutiveEntries(m, order)
                        && slot.index() % (1 << order) == va.index() % (1 << order)
                ? either(large, small)
                : sequence(meets(PlanLimit.ORDER_OF_SLOTS), prefer(large, small));
    }

    /**
     * Whether small pages in swap fill the range of this order around the fault, and a large folio could be read into
     * it.
     */
    private boolean isRangeOfSmallPages(Machine m, int order) {
        Va start = FolioSizes.alignDown(va, order);
        if (sizes.order() == 0
                || order == Bounds.MAX_ORDER
                || m.bounds().profile().device() != Profile.Device.SYNC
                || !m.bounds().inRange(start, 1 << order)) {
            return false;
        }
        Vma vma = m.mm(mm).vmas().at(va);
        return new Span(mm, start, 1 << order)
                .pages().stream()
                        .allMatch(page -> m.mm(mm).ptes().get(page) instanceof Pte.Swap entry
                                && Allocation.isForSmallFolios(m, entry.slot())
                                && m.cachedAt(entry.slot()) == null
                                && Objects.equals(vma, m.mm(mm).vmas().get(page)));
    }

    /** {@code can_swapin_thp}. */
    private boolean hasConsecutiveEntries(Machine m, int order) {
        Va start = FolioSizes.alignDown(va, order);
        Pte.Swap head = m.mm(mm).swap(start);
        if (head == null || !m.bounds().inRange(start, 1 << order)) {
            return false;
        }
        for (int i = 1; i < 1 << order; i++) {
            if (!Objects.equals(
                    m.mm(mm).swap(start.plus(i)), new Pte.Swap(head.slot().plus(i), head.exclusive()))) {
                return false;
            }
        }
        return true;
    }

    /** @param afterLookup the state in which the fault has looked into the swap cache */
    private Plan map(Machine afterLookup) {
        Plan writable = take(new WritableSwapIn(mm, /* large= */ false));
        Plan slotFirst = sequence(take(new SwapInFree.Slot(mm)), prefer(writable, take(new SwapInFree.SetPte(mm))));
        Plan page = prefer(writable, take(new SwapIn.Map(mm)));
        Plan folio = prefer(take(new WritableSwapIn(mm, /* large= */ true)), take(new LargeSwapIn.Map(mm)));
        // A large folio that reclaim has left in the swap cache is anonymous, so Linux maps it page by page if it must.
        boolean wasCached = afterLookup.call(mm, SwappingIn.class).page() != null;
        Plan pteFirst = when(m -> wasCached && dropsFolio(m), prefer(page, folio), prefer(folio, page));
        Plan takeover = when(this::isLeftToOwner, byRelease(meets(PlanLimit.SWAP_IN_TAKEOVER), DONE));
        if (!write) {
            return sequence(prefer(pteFirst, slotFirst), given(m -> freeSlot(afterLookup, m)), takeover);
        }
        return given(before -> sequence(
                prefer(slotFirst, pteFirst),
                given(m -> FaultPlans.dirty(mm, FaultPlans.newCleanPtes(mm, before, m))),
                given(m -> freeSlot(before, m)),
                wasCached ? copyIfQueuedForMlock() : DONE,
                takeover));
    }

    /**
     * Linux 7.3 maps a page that is not exclusive read-only, and then handles the write. If the folio has been mapped
     * before, the first step queues it to be mlocked. That reference makes the second step copy it.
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

    private boolean dropsFolio(Machine m) {
        Op map = new LargeSwapIn.Map(mm);
        return map.guard(m) == null && !map.step(m).result().equals(Result.OK);
    }

    /**
     * Whether the fault has freed the slot of a page that only it maps, and no COW is going to make that page
     * exclusive.
     */
    private boolean isLeftToOwner(Machine m) {
        Pte.Present pte = m.mm(mm).present(va);
        if (pte == null || m.page(pte.page()).exclusive()) {
            return false;
        }
        Folio folio = m.folio(pte.page());
        return (folio.large() || !write)
                && !folio.cached()
                && !folio.ksm()
                && !Rmap.of(m, pte.page()).isShared(m);
    }

    /** {@code should_try_to_free_swap}. Linux 7.3 keeps no slot on a synchronous device. */
    private Plan freeSlot(Machine before, Machine m) {
        Pte.Present pte = m.mm(mm).present(va);
        if (pte == null || new FreeSwap(pte.page()).guard(m) != null) {
            return DONE;
        }
        Rmap rmap = Rmap.of(m, pte.page());
        Plan free = take(new FreeSwap(rmap.head()));
        boolean isSwapFull = Allocation.hasOneSlot(m);
        if (m.mm(mm).vmas().at(va).locked() || isSwapFull) {
            return prefer(free, DONE);
        }
        // Linux asks the folio whether it is mlocked. One that was read from swap into a locked VMA is not.
        Plan unlocked = freeSlotOfUnlocked(before, m, rmap, free);
        return rmap.isMlocked(m) ? either(free, unlocked) : unlocked;
    }

    private Plan freeSlotOfUnlocked(Machine before, Machine m, Rmap rmap, Plan free) {
        if (write && !rmap.isShared(m)) {
            // Linux 6.12 counts the references of a large folio, and so also its other PTEs.
            return before.mappingsOfFolio(rmap.head()) > 0 ? byRelease(DONE, free) : prefer(free, DONE);
        }
        return m.bounds().profile().device() == Profile.Device.SYNC ? byRelease(DONE, free) : prefer(DONE, free);
    }
}
