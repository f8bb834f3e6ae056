package dev.pagetwin.checker.litmus.plan;

import static dev.pagetwin.checker.litmus.plan.Plans.DO_NOTHING;
import static dev.pagetwin.checker.litmus.plan.Plans.either;
import static dev.pagetwin.checker.litmus.plan.Plans.firstThatCanRun;
import static dev.pagetwin.checker.litmus.plan.Plans.forEach;
import static dev.pagetwin.checker.litmus.plan.Plans.ifPossible;
import static dev.pagetwin.checker.litmus.plan.Plans.onLinux612Or73;
import static dev.pagetwin.checker.litmus.plan.Plans.orInjectedFailure;
import static dev.pagetwin.checker.litmus.plan.Plans.prefer;
import static dev.pagetwin.checker.litmus.plan.Plans.recordModelLimit;
import static dev.pagetwin.checker.litmus.plan.Plans.runOp;
import static dev.pagetwin.checker.litmus.plan.Plans.runOpIfPossible;
import static dev.pagetwin.checker.litmus.plan.Plans.sequence;
import static dev.pagetwin.checker.litmus.plan.Plans.usually;
import static dev.pagetwin.checker.litmus.plan.Plans.usuallyIf;
import static dev.pagetwin.checker.litmus.plan.Plans.usuallyNot;
import static dev.pagetwin.checker.litmus.plan.Plans.when;
import static dev.pagetwin.checker.litmus.plan.Plans.withState;
import static dev.pagetwin.checker.litmus.plan.Plans.withStateAndKernel;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.large.Batch;
import dev.pagetwin.spec.op.shmem.Pageout;
import dev.pagetwin.spec.op.swap.LazyFree;
import dev.pagetwin.spec.op.swap.Reclaim;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;

/** Builds the {@link Plan} that reclaims one folio, for {@code MADV_PAGEOUT} and for the reclaim of a cgroup. */
public final class ReclaimPlans {
    private ReclaimPlans() {}

    /** One pass of {@code shrink_folio_list}. A lazyfree folio that was written again stays until the next pass. */
    static Plan reclaim(Pfn folio) {
        return withState(m -> {
            if (m.free(folio)) {
                return DO_NOTHING;
            }
            Rmap rmap = Rmap.of(m, folio);
            if (m.file().holds(folio)) {
                return swapOutShmem(folio, rmap);
            }
            Plan swapOut = swapOutWholeOrSplit(m, folio, rmap);
            return m.folio(folio).lazyFree() ? reclaimLazyFree(m, folio, rmap, swapOut) : swapOut;
        });
    }

    // ---- anonymous folios

    /** A large folio is split first if it is queued for a split, or if the swap device cannot take it whole. */
    private static Plan swapOutWholeOrSplit(Machine m, Pfn folio, Rmap rmap) {
        Plan whole = swapOutWhole(folio, m.folio(folio).order(), rmap);
        // A folio that is in the swap cache has its slots already, and so needs no split.
        if (!m.folio(folio).large() || m.folio(folio).cached()) {
            return whole;
        }
        Plan inPieces = splitAndReclaimEachPage(folio, m.pagesOf(folio));
        // A folio that is queued for a deferred split is usually split first, but may also be swapped out whole.
        return ifDeviceTakesLargeFolios(rmap.isQueuedForSplit(m) ? prefer(inPieces, whole) : whole, inPieces);
    }

    private static Plan splitAndReclaimEachPage(Pfn folio, List<Pfn> pages) {
        return sequence(
                MigrationPlans.split(folio, /* order= */ 0), forEach(_ -> pages, page -> ifPossible(reclaim(page))));
    }

    private static Plan ifDeviceTakesLargeFolios(Plan plan, Plan otherwise) {
        return withStateAndKernel((_, kernel) -> kernel.swapsLargeFolios() ? plan : otherwise);
    }

    private static Plan swapOutWhole(Pfn folio, int order, Rmap rmap) {
        Function<SlotId, Op> addToSlot = slot -> new Reclaim.AddToSwap(folio, slot);
        // On a machine with large folios, the virtual page number is a hint for the slot of a small folio.
        Plan addToSwap = withState(m -> Allocation.withFreeSlots(order, rmap.firstMappedPageIndex(m), addToSlot));
        return sequence(
                // Isolate can run only if the folio has its slots already. Otherwise addToSwap isolates it.
                firstThatCanRun(runOp(new Reclaim.Isolate(folio)), addToSwap),
                MigrationPlans.splitPmds(rmap),
                // Linux copies a KSM page with several mappings when it comes back from swap, and the model does not.
                when(m -> m.folio(folio).ksm() && m.mappings(folio) > 1, recordModelLimit(PlanLimit.KSM_PAGE_IN_SWAP)),
                rmap.walkUntilLocked(ReclaimPlans::unmapToSwap),
                writeAndFree(folio));
    }

    /** Two allocations can fail: the one in {@code swap_duplicate}, and the one for saving tags. */
    private static Plan unmapToSwap(MmId mm, Va va) {
        Plan bothSucceed = runOpIfPossible(new Reclaim.Unmap(mm, va, Op.Alloc.OK, Op.Alloc.OK));
        Plan swapDuplicateFails = runOp(new Reclaim.Unmap(mm, va, Op.Alloc.FAILS, Op.Alloc.OK));
        Plan savingTagsFails = runOp(new Reclaim.Unmap(mm, va, Op.Alloc.OK, Op.Alloc.FAILS));
        return orInjectedFailure(bothSucceed, either(swapDuplicateFails, savingTagsFails));
    }

    // ---- lazyfree folios

    /** A folio that was written again, or is pinned, stays. */
    private static Plan reclaimLazyFree(Machine m, Pfn folio, Rmap rmap, Plan swapOut) {
        boolean isDirty = m.folio(folio).dirty() || rmap.hasDirtyPte(m);
        boolean isPinned = m.pinsOfFolio(folio) > 0;
        // If the data must be kept, Linux splits a PMD mapping, and then tries its PTEs.
        Plan splitPmds = isDirty || isPinned ? usually(MigrationPlans.splitPmds(rmap)) : DO_NOTHING;
        // The pass usually ends after the attempt to discard, but a kernel may go on to swap the folio out.
        Plan discard = sequence(splitPmds, discardPtes(rmap), usuallyNot(swapOut));
        // If the folio is clean but pinned, Linux 7.3 does nothing, and the folio stays lazyfree.
        return isPinned && !isDirty ? onLinux612Or73(discard, DO_NOTHING) : discard;
    }

    /** The walk ends at the first dirty PTE, and the folio is kept. The PTEs cleared by then stay cleared. */
    private static Plan discardPtes(Rmap rmap) {
        return rmap.walkUntil(
                rmap::stopsDiscard, (mm, va) -> onLinux612Or73(discardAs612(mm, va), discardAs73(mm, va)));
    }

    /** Linux 6.12 goes PTE by PTE. Only a folio that a PMD maps is discarded whole. */
    private static Plan discardAs612(MmId mm, Va va) {
        return firstThatCanRun(discardOnePte(mm, va), discardWholeFolio(mm, va), DO_NOTHING);
    }

    /**
     * Linux 7.3 discards a wholly mapped folio at once, and otherwise a batch of consecutive PTEs together or not at
     * all. The model has no such batch, so the plan tries the batch's first dirty PTE. That fails and ends the lazyfree
     * state, so that no PTE can be discarded any more.
     */
    private static Plan discardAs73(MmId mm, Va va) {
        Plan partOfFolio = withState(m -> discardOnePte(mm, firstDirtyInBatchOrStart(m, mm, va)));
        return firstThatCanRun(discardWholeFolio(mm, va), partOfFolio, DO_NOTHING);
    }

    private static Plan discardOnePte(MmId mm, Va va) {
        return runOp(new LazyFree.Discard(mm, va, /* busy= */ false));
    }

    private static Plan discardWholeFolio(MmId mm, Va va) {
        return runOp(new Batch.Discard(mm, va, /* busy= */ false));
    }

    private static Va firstDirtyInBatchOrStart(Machine m, MmId mm, Va start) {
        Pte.Present first = m.mm(mm).present(start);
        PageRange vma = PageRange.ofVma(m, mm, start);
        if (first == null) {
            return start;
        }
        for (int i = 0; start.plus(i).isIn(vma.va(), vma.len()); i++) {
            Pte.Present pte = m.mm(mm).present(start.plus(i));
            if (pte == null || !continuesBatch(m, first, pte, i)) {
                break;
            }
            if (pte.dirty()) {
                return start.plus(i);
            }
        }
        return start;
    }

    private static boolean continuesBatch(Machine m, Pte.Present first, Pte.Present pte, int distance) {
        return pte.page().equals(first.page().plus(distance))
                && pte.prot() == first.prot()
                && m.head(pte.page()).equals(m.head(first.page()));
    }

    // ---- shmem pages

    /** A page that nobody ever wrote is dropped, and any other is written out, or else put back on the LRU list. */
    private static Plan swapOutShmem(Pfn folio, Rmap rmap) {
        return sequence(
                runOp(new Pageout.Isolate(folio)),
                rmap.walk((mm, va) -> runOpIfPossible(new Pageout.Unmap(mm, va))),
                prefer(
                        runOp(new Pageout.Drop(folio)),
                        sequence(moveShmemToSwapCache(folio), writeAndFree(folio)),
                        runOp(new Pageout.Putback(folio))));
    }

    private static Plan moveShmemToSwapCache(Pfn folio) {
        Plan succeeds =
                Allocation.withFreeSlots(/* order= */ 0, slot -> new Pageout.Writepage(folio, slot, Op.Alloc.OK));
        Plan fails =
                Allocation.withFreeSlots(/* order= */ 0, slot -> new Pageout.Writepage(folio, slot, Op.Alloc.FAILS));
        return orInjectedFailure(succeeds, fails);
    }

    // ---- the write to swap, for anonymous folios and shmem

    /** After asynchronous I/O, a folio stays in the swap cache until reclaim comes to it again. */
    private static Plan writeAndFree(Pfn folio) {
        Plan saveTagsAndStartWrite = orInjectedFailure(
                runOpIfPossible(new Reclaim.Writeback(folio, Op.Alloc.OK)), withState(m -> failToSaveTags(m, folio)));
        // An asynchronous write unlocks the folio, so Drop needs a later pass. But a folio of zeros needs no I/O.
        Plan isolateAgainIfNoIo = usuallyIf(m -> isZeroFilled(m, folio), runOp(new Reclaim.Isolate(folio)));
        Plan endWrite = sequence(runOp(new Reclaim.EndWriteback(folio)), isolateAgainIfNoIo);
        Plan freeFolio = runOp(new Reclaim.Drop(folio, /* busy= */ false));
        Plan putBack = runOpIfPossible(new Reclaim.Putback(folio));
        return sequence(saveTagsAndStartWrite, ifPossible(endWrite), prefer(freeFolio, putBack));
    }

    /** Saving the tags takes one allocation for each tagged page. */
    private static Plan failToSaveTags(Machine m, Pfn folio) {
        long taggedPages =
                m.pagesOf(folio).stream().filter(page -> m.page(page).tagged()).count();
        // One alternative for each n, in which the nth allocation and all later allocations fail.
        return either(IntStream.rangeClosed(1, (int) Math.max(1, taggedPages))
                .mapToObj(nth -> runOp(new Reclaim.Writeback(folio, Op.Alloc.failsFrom(nth))))
                .toArray(Plan[]::new));
    }

    /** Linux swaps a folio whose data is all zero without I/O, whatever its tags. */
    public static boolean isZeroFilled(Machine m, Pfn folio) {
        return m.pagesOf(folio).stream().allMatch(page -> m.page(page).data() == 0);
    }
}
