package dev.pagetwin.checker.litmus.plan;

import static dev.pagetwin.checker.litmus.plan.Plans.DONE;
import static dev.pagetwin.checker.litmus.plan.Plans.NEVER;
import static dev.pagetwin.checker.litmus.plan.Plans.attempt;
import static dev.pagetwin.checker.litmus.plan.Plans.byRelease;
import static dev.pagetwin.checker.litmus.plan.Plans.either;
import static dev.pagetwin.checker.litmus.plan.Plans.first;
import static dev.pagetwin.checker.litmus.plan.Plans.forEach;
import static dev.pagetwin.checker.litmus.plan.Plans.given;
import static dev.pagetwin.checker.litmus.plan.Plans.lacks;
import static dev.pagetwin.checker.litmus.plan.Plans.meets;
import static dev.pagetwin.checker.litmus.plan.Plans.orFailing;
import static dev.pagetwin.checker.litmus.plan.Plans.prefer;
import static dev.pagetwin.checker.litmus.plan.Plans.repeatWhile;
import static dev.pagetwin.checker.litmus.plan.Plans.returns;
import static dev.pagetwin.checker.litmus.plan.Plans.sequence;
import static dev.pagetwin.checker.litmus.plan.Plans.take;
import static dev.pagetwin.checker.litmus.plan.Plans.usuallyIf;
import static dev.pagetwin.checker.litmus.plan.Plans.when;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.large.Batch;
import dev.pagetwin.spec.op.shmem.Pageout;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.op.swap.FreeSwap;
import dev.pagetwin.spec.op.swap.LazyFree;
import dev.pagetwin.spec.op.swap.Readahead;
import dev.pagetwin.spec.op.swap.Reclaim;
import dev.pagetwin.spec.op.swap.Swapoff;
import dev.pagetwin.spec.op.swap.Swapon;
import dev.pagetwin.spec.op.swap.Unuse;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.SwapDeviceId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Builds the {@link Plan}s of reclaim and swapoff.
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
 *   <li>{@code sequence(a, b)} runs {@code a} and then {@code b}.
 *   <li>{@code forEach(m -> items, item -> plan)} runs one plan for each item in turn.
 *   <li>{@code repeatWhile(test, a)} runs {@code a} for as long as the test holds.
 *   <li>{@code given(m -> plan)} builds a plan only when it is reached, from the state at that time.
 *   <li>{@code when(test, a, b)} runs {@code a} if the test holds, and otherwise {@code b}, if there is a
 *       {@code b}.
 *   <li>{@code first(a, b)} runs {@code a} if it can run, and otherwise {@code b}. So {@code first(a, DONE)} means
 *       "a, if possible".
 *   <li>{@code either(a, b)} explores both {@code a} and {@code b}, since Linux may do either.
 *   <li>{@code prefer(a, b)} runs {@code a} if it can run, and otherwise {@code b}, as Linux usually does. A check
 *       that allows every kernel policy explores both. So {@code prefer(DONE, a)} means "a is allowed, but unusual".
 *   <li>{@code usuallyIf(test, a)} runs {@code a} if the test holds and {@code a} can run. A check that allows
 *       every kernel policy explores both running {@code a} and leaving it out.
 *   <li>{@code byRelease(a, b)} runs {@code a} for Linux 6.12, and {@code b} for Linux 7.3.
 *   <li>{@code orFailing(a, b)} runs {@code a}. If the test injects allocation failures, it also explores
 *       {@code b}, the failing case.
 *   <li>{@code returns(result)} ends the call with that result.
 *   <li>{@code meets(limit)} records that the model is known to differ from Linux here, and goes on.
 *   <li>{@code lacks(feature)} ends the call as unsupported by the model.
 * </ul>
 *
 * <p>The model has no LRU lists. Where their order decides in Linux, a plan offers each possibility. The "executor" is
 * the program that makes a test's calls on a real kernel. Its own pages are in the same cgroup as the test's.
 *
 * <p>The methods of {@link Allocation} pick a free page frame or swap slot, and take the operation that their lambda
 * makes for it. An {@link Rmap} finds the PTEs that map a folio. A folio is <em>lazyfree</em> after {@code MADV_FREE},
 * and {@code cached()} if it is in the swap cache. {@code busy} is false in all operations here: no other task holds a
 * passing reference to the folio.
 */
public final class ReclaimPlans {
    /** The most pages that the executor itself has in the cgroup. */
    private static final int EXECUTOR_PAGES = 32;

    /**
     * Replaces {@link #EXECUTOR_PAGES} if all smaller folio sizes are enabled. The executor's faults then allocate
     * large folios, so it has more pages.
     */
    private static final int EXECUTOR_PAGES_IN_FOLIOS = 160;

    /** The time that reclaim needs to visit every page of a litmus test, and to finish its I/O. */
    private static final int THOROUGH_MICROSECONDS = 10_000;

    /** The most doubtful folios (see {@link #reclaimAll}) that are explored. Each doubles the number of outcomes. */
    private static final int MOST_DOUBTFUL_FOLIOS = 3;

    private ReclaimPlans() {}

    /** Whether all data of a folio is zero. Linux swaps such a folio without I/O, whatever its tags. */
    public static boolean isZeroFilled(Machine m, Pfn folio) {
        return m.pagesOf(folio).stream().allMatch(page -> m.page(page).data() == 0);
    }

    /**
     * A write to the cgroup's {@code memory.reclaim}. The plan makes three passes over all folios, since a folio may
     * need three visits: the first ends its lazyfree state, the second writes it, and the third frees it.
     *
     * <p>Reclaim may spend the requested amount or time on the executor's own pages, and end before it comes to a
     * mapped folio of the test. Such a folio is called <em>doubtful</em>, and the plan explores both reclaiming and
     * keeping it.
     *
     * @param pages the amount to reclaim
     * @param microseconds for how much longer the call may try
     */
    static Plan reclaimAll(int pages, int microseconds, FolioSizes sizes) {
        int executorPages = sizes.smaller() ? EXECUTOR_PAGES_IN_FOLIOS : EXECUTOR_PAGES;
        return given(start -> {
            int pagesInUse = start.folios().sum(folio -> folio.lock() == FolioLock.OFFLINE ? 0 : folio.pages());
            boolean mayEndEarly = pages < pagesInUse + executorPages || microseconds < THOROUGH_MICROSECONDS;
            List<Pfn> doubtful = start.folios().keys().stream()
                    .filter(folio -> mayEndEarly && start.mappingsOfFolio(folio) > 0)
                    .toList();
            boolean tooManyDoubtful = doubtful.size() > MOST_DOUBTFUL_FOLIOS;
            // With too many doubtful folios, reclaim them all, and note below that Linux may differ.
            Plan pass = passOverAllFolios(tooManyDoubtful ? List.of() : doubtful);
            Plan needsLruOrder = lacks("the order of the LRU lists, for a reclaim of only some pages");
            return sequence(
                    // If only some of the test's pages are to be reclaimed, the model cannot tell which.
                    usuallyIf(m -> pagesInUse > pages, needsLruOrder),
                    tooManyDoubtful ? meets(PlanLimit.SHORT_RECLAIM) : DONE,
                    // Split the partly mapped folios, and give away the last free slot, before the three passes.
                    forEach(m -> m.folios().keys(), folio -> shrinkDeferredSplit(folio, mayEndEarly)),
                    first(giveLastSlotToAnyFolio(), DONE),
                    pass,
                    forEach(m -> m.folios().keys(), ReclaimPlans::shrinkPartlyDiscarded),
                    pass,
                    pass);
        });
    }

    /** Makes one visit to each folio that is not mlocked. A doubtful folio may also be left out. */
    private static Plan passOverAllFolios(List<Pfn> doubtful) {
        return forEach(m -> m.folios().keys(), folio -> {
            Plan visit = usuallyIf(m -> !Rmap.of(m, folio).isMlocked(m), reclaim(folio));
            Predicate<Machine> mayBeLeftOut = m -> doubtful.contains(folio) || isMappedShmemWithoutSwap(m, folio);
            return when(mayBeLeftOut, either(visit, DONE), visit);
        });
    }

    /**
     * Whether a folio is mapped shmem while swap is full. Reclaim then no longer scans shmem, but still unmaps the
     * pages that it has isolated before. So the folio may be visited or not.
     */
    private static boolean isMappedShmemWithoutSwap(Machine m, Pfn folio) {
        return Allocation.hasOneSlot(m)
                && m.anySlotInUse(SwapDeviceId.FIRST)
                && m.file().holds(folio)
                && m.mappings(folio) > 0;
    }

    /**
     * Handles a swap device that has just one slot, which is still free. In Linux, the order of the LRU lists decides
     * which folio gets the slot. Does nothing for any other device.
     */
    private static Plan giveLastSlotToAnyFolio() {
        return given(m -> {
            if (!Allocation.hasOneSlot(m) || m.anySlotInUse(SwapDeviceId.FIRST)) {
                return DONE;
            }
            // One alternative for each folio that could come first. A folio may need a second visit to be freed.
            return either(m.folios().keys().stream()
                    .filter(folio -> !Rmap.of(m, folio).isMlocked(m))
                    .map(folio -> sequence(reclaim(folio), first(reclaim(folio), DONE)))
                    .toArray(Plan[]::new));
        });
    }

    /**
     * Splits a lazyfree folio that the first pass has discarded only in part, because a VMA was locked. The deferred
     * split shrinker may or may not come to it in the same call.
     */
    private static Plan shrinkPartlyDiscarded(Pfn folio) {
        return when(
                // The folio is still allocated, and the first pass has not moved it to the swap cache.
                m -> !m.free(folio) && !m.folio(folio).cached(),
                shrinkDeferredSplit(folio, /* mayEndEarly= */ true));
    }

    /**
     * The deferred split shrinker, which splits a partly mapped folio. The folio may also stay whole if the call ends
     * early, if it is in the swap cache (Linux may not have queued it), or if it is lazyfree (reclaim may come to it
     * first).
     */
    private static Plan shrinkDeferredSplit(Pfn folio, boolean mayEndEarly) {
        Predicate<Machine> isPartlyMapped = m -> Rmap.of(m, folio).isPartlyMapped(m);
        Predicate<Machine> mayStayWhole =
                m -> mayEndEarly || m.folio(folio).cached() || m.folio(folio).lazyFree();
        Plan split = usuallyIf(isPartlyMapped, MigrationPlans.split(folio, /* order= */ 0));
        // Where the folio may stay whole, explore both the split and no split.
        return when(isPartlyMapped.and(mayStayWhole), either(split, DONE), split);
    }

    /**
     * One visit of {@code shrink_folio_list} to a folio. A lazyfree folio that was written again stays until the next
     * visit.
     */
    static Plan reclaim(Pfn folio) {
        return given(m -> {
            if (m.free(folio)) {
                return DONE;
            }
            Rmap rmap = Rmap.of(m, folio);
            if (m.file().holds(folio)) {
                return swapOutShmem(folio, rmap);
            }
            // The folio is anonymous, since it is not in the shmem file.
            Plan swapOut = swapOutWholeOrSplit(m, folio, rmap);
            return m.folio(folio).lazyFree() ? reclaimLazyFree(m, folio, rmap, swapOut) : swapOut;
        });
    }

    /** A large folio is split first if it is queued for a split, or if the swap device cannot take it whole. */
    private static Plan swapOutWholeOrSplit(Machine m, Pfn folio, Rmap rmap) {
        Plan whole = swapOut(folio, m.folio(folio).order(), rmap);
        // A folio that is in the swap cache has its slots already, and so needs no split.
        if (!m.folio(folio).large() || m.folio(folio).cached()) {
            return whole;
        }
        // The pages are listed from m, the state before the split, in which they still form one folio.
        Plan reclaimEachPage = forEach(afterSplit -> m.pagesOf(folio), page -> first(reclaim(page), DONE));
        Plan inPieces = sequence(MigrationPlans.split(folio, /* order= */ 0), reclaimEachPage);
        // A folio that is queued for a deferred split is usually split first, but may also be swapped out whole.
        Plan wholeUnlessQueued = rmap.isQueuedForSplit(m) ? prefer(inPieces, whole) : whole;
        // This lambda is itself a plan. It is written without combinators to get at "choosing", which describes the
        // kernel under test, and knows whether its swap device takes large folios.
        return (now, choosing) -> {
            Plan chosen = choosing.swapsLargeFolios() ? wholeUnlessQueued : inPieces;
            return chosen.next(now, choosing);
        };
    }

    /** Tries to discard a folio after {@code MADV_FREE}. A folio that was written again, or is pinned, stays. */
    private static Plan reclaimLazyFree(Machine m, Pfn folio, Rmap rmap, Plan swapOut) {
        boolean isDirty = m.folio(folio).dirty() || rmap.hasDirtyPte(m);
        boolean stays = isDirty || m.pinsOfFolio(folio) > 0;
        // A PMD mapping that cannot be discarded as a whole is split, and its PTEs are tried.
        Plan splitPmds = stays ? prefer(MigrationPlans.splitPmds(rmap), DONE) : DONE;
        // After the attempt to discard, the visit usually ends. A kernel may also go on to swap the folio out.
        Plan discard = sequence(splitPmds, discard(rmap), prefer(DONE, swapOut));
        // If the folio is clean but pinned, Linux 7.3 does nothing, and the folio stays lazyfree.
        return stays && !isDirty ? byRelease(discard, DONE) : discard;
    }

    /**
     * Clears the PTEs of a lazyfree folio. The first dirty PTE ends the walk and keeps the folio, but the clean PTEs
     * that were cleared before it are gone.
     */
    private static Plan discard(Rmap rmap) {
        // Visit each address that maps the folio, up to the first address at which Linux gives up.
        return rmap.walkUntil(rmap::stopsDiscard, (mm, va) -> {
            Plan single = take(new LazyFree.Discard(mm, va, /* busy= */ false));
            Plan wholeFolio = take(new Batch.Discard(mm, va, /* busy= */ false));
            // Try the first dirty PTE of the batch before its clean PTEs, so that a dirty batch stays mapped.
            Plan batch = given(m -> take(new LazyFree.Discard(mm, firstDirtyInBatch(m, mm, va), /* busy= */ false)));
            // Linux 6.12 goes PTE by PTE where it can. Linux 7.3 tries the whole folio first, and then one batch.
            return byRelease(first(single, wholeFolio, DONE), first(wholeFolio, batch, DONE));
        });
    }

    /**
     * The address of the first dirty PTE in the batch that begins at {@code va}, or {@code va} if all are clean. Linux
     * 7.3 clears consecutive PTEs of a folio in one VMA together, so if one PTE is dirty, the whole batch stays mapped.
     */
    private static Va firstDirtyInBatch(Machine m, MmId mm, Va va) {
        Pte.Present first = m.mm(mm).present(va);
        Span vma = Span.ofVma(m, mm, va);
        // If there is no PTE at va, there is no batch, and the loop does not run.
        for (int i = 0; first != null && va.plus(i).isIn(vma.va(), vma.len()); i++) {
            Pte.Present pte = m.mm(mm).present(va.plus(i));
            if (pte == null || !continuesBatch(m, first, pte, i)) {
                break;
            }
            if (pte.dirty()) {
                return va.plus(i);
            }
        }
        return va;
    }

    /**
     * Whether a PTE, which lies {@code distance} pages after {@code first}, maps the corresponding page of the same
     * folio with the same protection.
     */
    private static boolean continuesBatch(Machine m, Pte.Present first, Pte.Present pte, int distance) {
        return pte.page().equals(first.page().plus(distance))
                && pte.prot() == first.prot()
                && m.head(pte.page()).equals(m.head(first.page()));
    }

    /** Swaps out an anonymous folio: allocates its slots unless it has some, unmaps it, writes it and frees it. */
    private static Plan swapOut(Pfn folio, int order, Rmap rmap) {
        Plan addToSwap =
                given(m -> Allocation.slots(order, rmap.firstAddress(m), slot -> new Reclaim.AddToSwap(folio, slot)));
        return sequence(
                // A folio that has its slots already is only isolated. Any other folio gets slots.
                first(take(new Reclaim.Isolate(folio)), addToSwap),
                MigrationPlans.splitPmds(rmap),
                // The model is known to differ from Linux for a KSM page with several mappings.
                when(m -> m.folio(folio).ksm() && m.mappings(folio) > 1, meets(PlanLimit.KSM_PAGE_IN_SWAP)),
                rmap.walkUntilLocked(ReclaimPlans::unmapToSwap),
                writeAndFree(folio));
    }

    /** Replaces one PTE with a swap entry. That makes two allocations, and either may fail by injection. */
    private static Plan unmapToSwap(MmId mm, Va va) {
        Plan firstFails = take(new Reclaim.Unmap(mm, va, Op.Alloc.FAILS, Op.Alloc.OK));
        Plan secondFails = take(new Reclaim.Unmap(mm, va, Op.Alloc.OK, Op.Alloc.FAILS));
        // Normally both allocations succeed. With injected failures, explore the failure of each.
        return orFailing(attempt(new Reclaim.Unmap(mm, va, Op.Alloc.OK, Op.Alloc.OK)), either(firstFails, secondFails));
    }

    /** Unmaps a shmem page. The page is then dropped, moved to the swap cache and written, or put back. */
    private static Plan swapOutShmem(Pfn folio, Rmap rmap) {
        // Allocate a slot and move the page to the swap cache. The second plan is the same with a failed allocation.
        Plan toSwapCache = orFailing(
                Allocation.slots(/* order= */ 0, slot -> new Pageout.Writepage(folio, slot, Op.Alloc.OK)),
                Allocation.slots(/* order= */ 0, slot -> new Pageout.Writepage(folio, slot, Op.Alloc.FAILS)));
        return sequence(
                take(new Pageout.Isolate(folio)),
                rmap.walk((mm, va) -> attempt(new Pageout.Unmap(mm, va))),
                prefer(
                        take(new Pageout.Drop(folio)),
                        sequence(toSwapCache, writeAndFree(folio)),
                        take(new Pageout.Putback(folio))));
    }

    /**
     * Writes a folio to swap and frees it. After asynchronous I/O it stays in the swap cache until reclaim comes to it
     * again.
     */
    private static Plan writeAndFree(Pfn folio) {
        // A folio of zeros needs no I/O, so reclaim can go on with it at once.
        Plan endOfIo = sequence(
                take(new Reclaim.EndWriteback(folio)),
                usuallyIf(m -> isZeroFilled(m, folio), take(new Reclaim.Isolate(folio))));
        return sequence(
                // Start the write, which saves the tags, and then let the I/O end if there is any.
                orFailing(attempt(new Reclaim.Writeback(folio, Op.Alloc.OK)), given(m -> failToSaveTags(m, folio))),
                first(endOfIo, DONE),
                // Free the folio if that is possible now. Otherwise put it back.
                prefer(take(new Reclaim.Drop(folio, /* busy= */ false)), attempt(new Reclaim.Putback(folio))));
    }

    /** A write to swap in which the allocation for the saved tags fails. Each tagged page may be the first to fail. */
    private static Plan failToSaveTags(Machine m, Pfn folio) {
        long tagged =
                m.pagesOf(folio).stream().filter(page -> m.page(page).tagged()).count();
        // One alternative for each n, in which the nth allocation and all later allocations fail.
        return either(IntStream.rangeClosed(1, (int) Math.max(1, tagged))
                .mapToObj(nth -> take(new Reclaim.Writeback(folio, Op.Alloc.failsFrom(nth))))
                .toArray(Plan[]::new));
    }

    /** The call {@code swapoff} of a litmus test: empties the swap device, turns it off, and turns it on again. */
    static Plan swapoff() {
        return sequence(
                take(new Swapoff()),
                repeatWhile(m -> m.anySlotInUse(SwapDeviceId.FIRST), given(ReclaimPlans::unuseNext)),
                take(new Swapoff.Finish()),
                take(new Swapon()));
    }

    /**
     * The next step of {@code try_to_unuse}. The method lists the candidate steps in Linux's order: shmem, then each
     * process, then what is left in the swap cache. The first step that can run is taken. For a swap entry, that step
     * maps the page again ({@code Unuse}), or else reads the page from swap so that a later step can map it.
     */
    private static Plan unuseNext(Machine m) {
        List<Plan> steps = new ArrayList<>();
        for (Offset offset : m.file().entries().keys()) {
            SlotId slot = m.file().swapped(offset);
            if (slot != null) {
                steps.add(first(take(new Shmem.Unuse(offset)), readForSwapoff(slot)));
            }
        }
        for (MmId mm : m.mms().keys()) {
            for (Va va : m.mm(mm).ptes().keys()) {
                Pte.Swap entry = m.mm(mm).swap(va);
                if (entry != null) {
                    steps.add(first(take(new Unuse(mm, va)), readForSwapoff(entry.slot())));
                }
            }
        }
        m.folios().keys().forEach(folio -> steps.add(take(new FreeSwap(folio))));
        return first(steps.toArray(Plan[]::new));
    }

    /** Reads a slot into the swap cache, if it is not there. A failed allocation ends swapoff with ENOMEM. */
    private static Plan readForSwapoff(SlotId slot) {
        Plan read = orFailing(
                Allocation.forSwapRead(slot, /* order= */ 0, page -> new Readahead(slot, page)),
                sequence(take(new Swapoff.Interrupt()), returns("ENOMEM")));
        return when(m -> m.cachedAt(slot) == null, read, NEVER);
    }
}
