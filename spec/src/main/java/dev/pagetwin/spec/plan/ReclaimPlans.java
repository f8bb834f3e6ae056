package dev.pagetwin.spec.plan;

import static dev.pagetwin.spec.plan.Plans.DONE;
import static dev.pagetwin.spec.plan.Plans.NEVER;
import static dev.pagetwin.spec.plan.Plans.attempt;
import static dev.pagetwin.spec.plan.Plans.byRelease;
import static dev.pagetwin.spec.plan.Plans.either;
import static dev.pagetwin.spec.plan.Plans.first;
import static dev.pagetwin.spec.plan.Plans.forEach;
import static dev.pagetwin.spec.plan.Plans.given;
import static dev.pagetwin.spec.plan.Plans.lacks;
import static dev.pagetwin.spec.plan.Plans.orFailing;
import static dev.pagetwin.spec.plan.Plans.prefer;
import static dev.pagetwin.spec.plan.Plans.repeatWhile;
import static dev.pagetwin.spec.plan.Plans.returns;
import static dev.pagetwin.spec.plan.Plans.sequence;
import static dev.pagetwin.spec.plan.Plans.take;
import static dev.pagetwin.spec.plan.Plans.usuallyIf;
import static dev.pagetwin.spec.plan.Plans.when;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.op.Batch;
import dev.pagetwin.spec.op.FreeSwap;
import dev.pagetwin.spec.op.LazyFree;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Pageout;
import dev.pagetwin.spec.op.Readahead;
import dev.pagetwin.spec.op.Reclaim;
import dev.pagetwin.spec.op.Shmem;
import dev.pagetwin.spec.op.Swapoff;
import dev.pagetwin.spec.op.Swapon;
import dev.pagetwin.spec.op.Unuse;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.SwapDeviceId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;

/** Reclaim and swapoff. */
public final class ReclaimPlans {
    private ReclaimPlans() {}

    /** Whether all data of a folio is zero. Linux swaps such a folio without I/O, whatever its tags. */
    public static boolean isZeroFilled(Machine m, Pfn folio) {
        return m.pagesOf(folio).stream().allMatch(page -> m.page(page).data() == 0);
    }

    /**
     * {@code memory.reclaim}. A second pass frees what the first has written.
     *
     * @param waits whether the call lasts until the I/O is complete
     */
    static Plan reclaimAll(int pages, boolean waits) {
        Function<Machine, List<Pfn>> folios = m -> m.folios().keys();
        Plan pass = forEach(folios, folio -> usuallyIf(m -> !Rmap.of(m, folio).isMlocked(m), reclaim(folio)));
        return sequence(
                usuallyIf(
                        m -> m.folios().sum(folio -> folio.lock() == FolioLock.OFFLINE ? 0 : folio.pages()) > pages,
                        lacks("the order of the LRU lists, for a reclaim of only some pages")),
                forEach(
                        folios,
                        folio -> usuallyIf(m -> Rmap.of(m, folio).isPartlyMapped(m), MigrationPlans.split(folio, 0))),
                pass,
                waits ? pass : either(pass, DONE));
    }

    /** One turn of a folio in {@code shrink_folio_list}. A lazyfree folio that was written again stays until the next. */
    static Plan reclaim(Pfn folio) {
        return given(m -> {
            if (m.free(folio)) {
                return DONE;
            }
            Rmap rmap = Rmap.of(m, folio);
            if (m.file().holds(folio)) {
                return swapOutShmem(folio, rmap);
            }
            Plan swapOut = swapOut(folio, m.folio(folio).order(), rmap);
            return m.folio(folio).lazyFree() ? sequence(discard(rmap), prefer(DONE, swapOut)) : swapOut;
        });
    }

    private static Plan discard(Rmap rmap) {
        return rmap.walk((mm, va) -> {
            Plan single = take(new LazyFree.Discard(mm, va, /* busy= */ false));
            Plan batch = take(new Batch.Discard(mm, va, /* busy= */ false));
            return byRelease(first(single, batch, DONE), first(batch, single, DONE));
        });
    }

    private static Plan swapOut(Pfn folio, int order, Rmap rmap) {
        Plan unmap = rmap.walk((mm, va) -> orFailing(
                attempt(new Reclaim.Unmap(mm, va, Op.Alloc.OK, Op.Alloc.OK)),
                either(
                        take(new Reclaim.Unmap(mm, va, Op.Alloc.FAILS, Op.Alloc.OK)),
                        take(new Reclaim.Unmap(mm, va, Op.Alloc.OK, Op.Alloc.FAILS)))));
        return sequence(
                first(
                        take(new Reclaim.Isolate(folio)),
                        Allocation.slots(order, slot -> new Reclaim.AddToSwap(folio, slot))),
                MigrationPlans.splitPmds(rmap),
                unmap,
                writeAndFree(folio));
    }

    private static Plan swapOutShmem(Pfn folio, Rmap rmap) {
        Plan toSwapCache = orFailing(
                Allocation.slots(0, slot -> new Pageout.Writepage(folio, slot, Op.Alloc.OK)),
                Allocation.slots(0, slot -> new Pageout.Writepage(folio, slot, Op.Alloc.FAILS)));
        return sequence(
                take(new Pageout.Isolate(folio)),
                rmap.walk((mm, va) -> attempt(new Pageout.Unmap(mm, va))),
                prefer(sequence(toSwapCache, writeAndFree(folio)), take(new Pageout.Putback(folio))));
    }

    /** After asynchronous I/O a folio stays in the swap cache, until reclaim comes to it again. */
    private static Plan writeAndFree(Pfn folio) {
        Plan endOfIo = sequence(
                take(new Reclaim.EndWriteback(folio)),
                usuallyIf(m -> isZeroFilled(m, folio), take(new Reclaim.Isolate(folio))));
        return sequence(
                orFailing(attempt(new Reclaim.Writeback(folio, Op.Alloc.OK)), given(m -> failToSaveTags(m, folio))),
                first(endOfIo, DONE),
                prefer(take(new Reclaim.Drop(folio, /* busy= */ false)), attempt(new Reclaim.Putback(folio))));
    }

    private static Plan failToSaveTags(Machine m, Pfn folio) {
        long tagged =
                m.pagesOf(folio).stream().filter(page -> m.page(page).tagged()).count();
        return either(IntStream.rangeClosed(1, (int) Math.max(1, tagged))
                .mapToObj(nth -> take(new Reclaim.Writeback(folio, Op.Alloc.failsFrom(nth))))
                .toArray(Plan[]::new));
    }

    /** The call {@code swapoff}, which includes the swapon. */
    static Plan swapoff() {
        return sequence(
                take(new Swapoff()),
                repeatWhile(m -> m.anySlotInUse(SwapDeviceId.FIRST), given(ReclaimPlans::unuseNext)),
                take(new Swapoff.Finish()),
                take(new Swapon()));
    }

    /** The next step of {@code try_to_unuse}: shmem, then each process, then what is left in the swap cache. */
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

    private static Plan readForSwapoff(SlotId slot) {
        Plan read = orFailing(
                Allocation.forSwapRead(0, page -> new Readahead(slot, page)),
                sequence(take(new Swapoff.Interrupt()), returns("ENOMEM")));
        return when(m -> m.cachedAt(slot) == null, read, NEVER);
    }
}
