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
import static dev.pagetwin.checker.litmus.plan.Plans.returns;
import static dev.pagetwin.checker.litmus.plan.Plans.sequence;
import static dev.pagetwin.checker.litmus.plan.Plans.show;
import static dev.pagetwin.checker.litmus.plan.Plans.take;
import static dev.pagetwin.checker.litmus.plan.Plans.usuallyIf;
import static dev.pagetwin.checker.litmus.plan.Plans.when;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.op.access.Age;
import dev.pagetwin.spec.op.fork.Ksm;
import dev.pagetwin.spec.op.large.Batch;
import dev.pagetwin.spec.op.large.Collapse;
import dev.pagetwin.spec.op.large.Pmd;
import dev.pagetwin.spec.op.swap.LazyFree;
import dev.pagetwin.spec.op.swap.Readahead;
import dev.pagetwin.spec.op.swap.Willneed;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.IdMap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The calls that ask the kernel to move, free or merge the pages of a range. */
final class AdvicePlans {
    private AdvicePlans() {}

    /** A folio that another process maps too is passed over. */
    static Plan pageout(Span at) {
        return sequence(
                splitPartlyCovered(at),
                at.eachFolio(folio -> usuallyIf(
                        m -> !Rmap.of(m, folio).isShared(m) && at.mapsWhole(m, folio), ReclaimPlans.reclaim(folio))));
    }

    /** The executor gives process_madvise(2) the upper half of the range first. */
    static Plan pageoutHalves(Span at) {
        int half = at.len() / 2;
        Plan halves = sequence(
                new Span(at.mm(), at.va().plus(half), at.len() - half).whereMapped(AdvicePlans::pageout),
                half == 0 ? DONE : new Span(at.mm(), at.va(), half).whereMapped(AdvicePlans::pageout));
        return given(m -> {
            IdMap<Va, Vma> vmas = m.mm(at.mm()).vmas();
            boolean succeeds = at.pages().stream()
                    .allMatch(va -> vmas.has(va) && !vmas.at(va).locked());
            return succeeds ? halves : lacks("process-madvise on a hole or a locked VMA");
        });
    }

    static Plan cold(Span at) {
        return sequence(
                splitPartlyCovered(at), at.eachPage(va -> attempt(new Age.Cold(at.mm(), va, /* races= */ false))));
    }

    static Plan free(Span at) {
        return sequence(
                splitPartlyCovered(at),
                at.eachPage(va -> prefer(freeWholeFolio(at, va), attempt(new LazyFree.Mark(at.mm(), va)))),
                at.eachFolio(
                        folio -> when(m -> isMarkedOnlyByLinux(m, at, folio), meets(PlanLimit.FREE_OF_SHARED_PAGE))));
    }

    private static Plan freeWholeFolio(Span at, Va va) {
        return given(m -> {
            Pte.Present pte = m.mm(at.mm()).present(va);
            if (pte == null || !at.mapsWhole(m, m.head(pte.page()))) {
                return NEVER;
            }
            Plan free = take(new Batch.Free(at.mm(), va));
            // Linux 7.3.8 passes over every PMD mapping of a shared folio, and 7.3.11 no longer does.
            Plan freeShared = byRelease(free, either(free, DONE));
            return m.mm(at.mm()).pmdMapped(va) && Rmap.of(m, pte.page()).isShared(m) ? freeShared : free;
        });
    }

    /** Linux asks who else maps a folio only if that is dirty or in the swap cache. */
    private static boolean isMarkedOnlyByLinux(Machine m, Span at, Pfn head) {
        Folio folio = m.folio(head);
        boolean isUnchecked = !folio.lazyFree() && !folio.dirty() && !folio.cached();
        return isUnchecked
                && !LazyFree.sparesOtherProcesses(m, at.mm(), head)
                && at.mapsWhole(m, head)
                && Rmap.of(m, head).isShared(m);
    }

    private static Plan splitPartlyCovered(Span at) {
        return at.eachFolio(folio -> given(m -> {
            Plan split = MigrationPlans.split(folio, 0);
            Plan keep = prefer(DONE, split);
            return at.mapsWhole(m, folio) ? keep : Rmap.of(m, folio).ifSeemsShared(keep, prefer(split, DONE));
        }));
    }

    /**
     * The model's VMAs lack the two flags, so the caller must keep out the large folios that they would change. A PMD
     * mapping across either end is split.
     */
    static Plan adviseHugePages(Span at) {
        return at.eachPage(va -> given(m -> {
            Va pmd = m.mm(at.mm()).leafOf(va);
            if (pmd == null
                    || pmd.index() >= at.va().index()
                            && pmd.index() + m.mm(at.mm()).pagesAt(pmd).size()
                                    <= at.va().index() + at.len()) {
                return DONE;
            }
            return take(new Pmd.Split(at.mm(), pmd, /* freeze= */ false));
        }));
    }

    static Plan willneed(Span at) {
        return at.eachPage(va -> given(m -> {
            SlotId slot = Willneed.slotAt(m, at.mm(), va);
            return slot == null
                    ? DONE
                    : first(Allocation.forSwapRead(slot, 0, page -> new Willneed(at.mm(), va, page)), DONE);
        }));
    }

    static Plan split(Span at, int order) {
        boolean exists = order == 0 || order >= FolioSizes.LEAST_ORDER;
        return exists ? at.eachFolio(folio -> prefer(MigrationPlans.split(folio, order), DONE)) : DONE;
    }

    /** If a folio stays, the result of move_pages(2) depends on the reason and on its batches. */
    static Plan migrate(Span at, int node, boolean onlyExclusive) {
        return sequence(
                onlyExclusive ? at.eachFolio(AdvicePlans::needsExactSharing) : DONE,
                new MovePagesPlans(at, node, onlyExclusive).all());
    }

    /**
     * Linux 7.3 tracks two processes for each large folio. After a third, it may take the folio for shared when it is
     * not.
     */
    private static Plan needsExactSharing(Pfn folio) {
        return (m, choosing) -> {
            boolean isInDoubt = m.pagesOf(folio).size() > 1
                    && choosing.mayHaveHadThreeProcesses(m, folio)
                    && !Rmap.of(m, folio).isShared(m);
            return (isInDoubt ? lacks("the history of a large folio among three processes") : DONE).next(m, choosing);
        };
    }

    /** Collapses each aligned range of a PMD's size. The model does not tell Linux's reasons for a refusal apart. */
    static Plan collapse(Span at, FolioSizes sizes) {
        int order = sizes.pmd() ? sizes.order() : Bounds.MAX_ORDER;
        List<Va> starts = at.pages().stream()
                .filter(va -> Bounds.aligned(va.index(), order, at.va().index() + at.len()))
                .toList();
        return sequence(
                show(Remark.Kind.RESULT, Remark.UNKNOWN),
                forEach(m -> starts, va -> prefer(collapse(at.mm(), va, order, sizes), DONE)));
    }

    /** Linux 6.12 passes over a range without a writable PTE, such as one that is in swap or was just forked. */
    private static Plan collapse(MmId mm, Va start, int order, FolioSizes sizes) {
        List<Va> pages = new Span(mm, start, 1 << order).pages();
        return given(m -> {
            if (m.offset(mm, start) != null) {
                return lacks("large shmem folios");
            }
            List<Plan> endings = new ArrayList<>();
            endings.add(sequence(swapIn(mm, pages, sizes), copyToLargeFolio(mm, start, order)));
            for (Va awaited : firstAndLastAwaited(m, mm, pages)) {
                endings.add(
                        sequence(swapIn(mm, pages.subList(0, pages.indexOf(awaited)), sizes), startRead(mm, awaited)));
            }
            Plan collapse = either(endings.toArray(Plan[]::new));
            boolean isEmpty = pages.stream().noneMatch(va -> m.mm(mm).ptes().has(va));
            boolean isWritable = pages.stream().anyMatch(va -> isWritable(m, mm, va));
            return isEmpty || isWritable ? collapse : byRelease(DONE, collapse);
        });
    }

    private static boolean isWritable(Machine m, MmId mm, Va va) {
        Pte.Present pte = m.mm(mm).present(va);
        return pte != null && pte.prot().writable();
    }

    /**
     * A collapse gives up at a page whose read from an asynchronous device has not ended. That can be any of them. Each
     * costs a run with a THP, so only the first and the last are tried.
     */
    private static List<Va> firstAndLastAwaited(Machine m, MmId mm, List<Va> pages) {
        List<Va> awaited =
                pages.stream().filter(va -> awaitedSlot(m, mm, va) != null).toList();
        return awaited.size() <= 2 ? awaited : List.of(awaited.get(0), awaited.get(awaited.size() - 1));
    }

    /** The slot of a page, if a fault would have to wait for its I/O. A page of zeros needs none. */
    private static @Nullable SlotId awaitedSlot(Machine m, MmId mm, Va va) {
        Pte.Swap entry = m.mm(mm).swap(va);
        if (entry == null || m.bounds().profile().device() == Profile.Device.SYNC) {
            return null;
        }
        return m.cachedAt(entry.slot()) == null && m.slot(entry.slot()).data() != 0 ? entry.slot() : null;
    }

    /** Reads a page into the swap cache, and does not map it. */
    private static Plan startRead(MmId mm, Va va) {
        return given(m -> {
            SlotId slot = awaitedSlot(m, mm, va);
            if (slot == null) {
                return DONE;
            }
            Plan read = Allocation.forSwapRead(slot, 0, page -> new Readahead(slot, page));
            return first(sequence(read, new ReadaheadPlans(mm, va).afterRead()), DONE);
        });
    }

    private static Plan swapIn(MmId mm, List<Va> pages, FolioSizes sizes) {
        return forEach(
                start -> pages,
                va -> when(
                        m -> m.mm(mm).swap(va) != null,
                        new FaultPlans(mm, va, /* write= */ false, sizes, DONE).then(DONE, signal -> DONE)));
    }

    private static Plan copyToLargeFolio(MmId mm, Va start, int order) {
        return sequence(
                orFailing(
                        first(
                                Allocation.folio(
                                        order, page -> new Collapse(mm, start, order, page, /* busy= */ false)),
                                DONE),
                        take(new Collapse(mm, start, order, null, /* busy= */ false))),
                attempt(new Collapse.Copy(mm)),
                first(sequence(take(new Collapse.Install(mm)), meets(PlanLimit.COLLAPSE_TO_PMD)), DONE));
    }

    /** ksmd keeps the second of some equal pages, at which it finds the first, and merges the others into it. */
    static Plan merge(Span at) {
        MmId mm = at.mm();
        return sequence(
                at.eachFolio(folio -> usuallyIf(m -> m.pagesOf(folio).size() > 1, lacks("KSM on large folios"))),
                at.eachPage(va -> usuallyIf(
                        m -> equalPages(m, at, va).size() > 1, take(new Ksm.Protect(mm, va, /* busy= */ false)))),
                at.eachPage(va -> given(m -> {
                    List<Pfn> equal = equalPages(m, at, va);
                    return equal.size() < 2 ? DONE : prefer(take(new Ksm.Merge(mm, va, equal.get(1))), DONE);
                })));
    }

    /** The untagged pages of the range with the data of one address, including its own. */
    private static List<Pfn> equalPages(Machine m, Span at, Va va) {
        Page own = m.mappedContent(at.mm(), va);
        List<Pfn> equal = new ArrayList<>();
        for (Va other : at.pages()) {
            Pfn page = m.mm(at.mm()).page(other);
            if (page != null
                    && !own.tagged()
                    && !m.page(page).tagged()
                    && m.page(page).data() == own.data()) {
                equal.add(page);
            }
        }
        return equal;
    }

    static Plan unmerge(Span at, FolioSizes sizes) {
        return at.eachPage(va -> given(m -> {
            Pfn page = m.mm(at.mm()).page(va);
            return page != null && m.folio(page).ksm()
                    ? new FaultPlans(at.mm(), va, /* write= */ false, sizes, returns("ENOMEM")).unshare()
                    : DONE;
        }));
    }
}
