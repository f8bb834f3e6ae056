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

/**
 * Builds the {@link Plan}s of the calls that ask the kernel to reclaim, free, split, migrate, collapse or merge the
 * pages of a {@link Span}. Most are forms of madvise(2). {@link CallPlans} has dealt with holes and with VMAs that
 * refuse the advice.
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
 *   <li>{@code show(kind, value)} adds a value to the outcome of the call.
 *   <li>{@code returns(result)} ends the call with that result.
 *   <li>{@code meets(limit)} records that the model is known to differ from Linux here, and goes on.
 *   <li>{@code lacks(feature)} ends the call as unsupported by the model.
 * </ul>
 *
 * <p>{@code span.eachPage} and {@code span.eachFolio} run a plan for each address, or each mapped folio, of the range.
 * The methods of {@link Allocation} pick a free page frame, and take the operation that their lambda makes for it. An
 * {@link Rmap} finds the PTEs that map a folio. {@code busy} is false in all operations here: no other task holds a
 * passing reference to the page.
 */
final class AdvicePlans {
    private AdvicePlans() {}

    /** {@code MADV_PAGEOUT}. A folio that another process maps too is skipped. */
    static Plan pageout(Span span) {
        return sequence(
                splitPartlyCovered(span),
                // Reclaim each folio that only this process maps, and that lies wholly in the range.
                span.eachFolio(folio -> usuallyIf(
                        m -> !Rmap.of(m, folio).isShared(m) && span.mapsWhole(m, folio), ReclaimPlans.reclaim(folio))));
    }

    /**
     * process_madvise(2) with {@code MADV_PAGEOUT}. The executor, which runs the calls on a real kernel, passes two
     * ranges: first the upper half of the pages, and then the lower half.
     */
    static Plan pageoutHalves(Span span) {
        int half = span.len() / 2;
        // whereMapped() runs the pageout on the mapped parts of a half.
        Plan upper = new Span(span.mm(), span.va().plus(half), span.len() - half).whereMapped(AdvicePlans::pageout);
        Plan lower = half == 0 ? DONE : new Span(span.mm(), span.va(), half).whereMapped(AdvicePlans::pageout);
        Plan halves = sequence(upper, lower);
        return given(m -> {
            IdMap<Va, Vma> vmas = m.mm(span.mm()).vmas();
            boolean succeeds = span.pages().stream()
                    .allMatch(va -> vmas.has(va) && !vmas.at(va).locked());
            return succeeds ? halves : lacks("process-madvise on a hole or a locked VMA");
        });
    }

    /** {@code MADV_COLD}. */
    static Plan cold(Span span) {
        return sequence(
                splitPartlyCovered(span),
                // Clear the access flag of each PTE. No store races with that.
                span.eachPage(va -> attempt(new Age.Cold(span.mm(), va, /* races= */ false))));
    }

    /** {@code MADV_FREE}. A folio that lies wholly in the range is marked in one batch, and other pages singly. */
    static Plan free(Span span) {
        return sequence(
                splitPartlyCovered(span),
                // At each address, mark the whole folio if possible, and otherwise the single page.
                span.eachPage(va -> prefer(freeWholeFolio(span, va), attempt(new LazyFree.Mark(span.mm(), va)))),
                // Afterwards, record a difference for each folio that Linux would have marked and the model has not.
                span.eachFolio(folio ->
                        when(m -> isLazyFreedOnlyByLinux(m, span, folio), meets(PlanLimit.FREE_OF_SHARED_PAGE))));
    }

    /**
     * Marks the folio at an address as lazyfree in one batch. The plan cannot run unless the range maps the whole
     * folio.
     */
    private static Plan freeWholeFolio(Span span, Va va) {
        return given(m -> {
            Pte.Present pte = m.mm(span.mm()).present(va);
            if (pte == null || !span.mapsWhole(m, m.head(pte.page()))) {
                return NEVER;
            }
            Plan free = take(new Batch.Free(span.mm(), va));
            // Linux 7.3.8 skips a PMD mapping of a shared folio and 7.3.11 does not, so 7.3 may do either.
            Plan freeShared = byRelease(free, either(free, DONE));
            return m.mm(span.mm()).pmdMapped(va) && Rmap.of(m, pte.page()).isShared(m) ? freeShared : free;
        });
    }

    /**
     * Whether Linux would mark a shared folio as lazyfree where the model does not. Linux checks for other processes
     * only if the folio is dirty or in the swap cache.
     */
    private static boolean isLazyFreedOnlyByLinux(Machine m, Span span, Pfn head) {
        Folio folio = m.folio(head);
        // cached() means "in the swap cache". sparesOtherProcesses() is the model's own condition for marking a folio.
        boolean skipsSharingCheck = !folio.lazyFree() && !folio.dirty() && !folio.cached();
        return skipsSharingCheck
                && !LazyFree.sparesOtherProcesses(m, span.mm(), head)
                && span.mapsWhole(m, head)
                && Rmap.of(m, head).isShared(m);
    }

    /** Splits each large folio that lies only partly in the range, unless the kernel considers it shared. */
    private static Plan splitPartlyCovered(Span span) {
        return span.eachFolio(folio -> given(m -> {
            Plan split = MigrationPlans.split(folio, /* order= */ 0);
            // Both plans allow both results. They differ in which result is the usual one.
            Plan keep = prefer(DONE, split);
            Plan splitIfPossible = prefer(split, DONE);
            if (span.mapsWhole(m, folio)) {
                return keep;
            }
            // Keep the folio if the kernel considers it shared, and split it otherwise.
            return Rmap.of(m, folio).ifSeemsShared(keep, splitIfPossible);
        }));
    }

    /**
     * {@code MADV_HUGEPAGE} and {@code MADV_NOHUGEPAGE}. Their only effect here is to split a PMD mapping that crosses
     * an end of the range. The model's VMAs do not have {@code VM_HUGEPAGE} and {@code VM_NOHUGEPAGE}. So the caller
     * must skip any test in which these flags would matter.
     */
    static Plan adviseHugePages(Span span) {
        return span.eachPage(va -> given(m -> {
            // The start of the PMD mapping that contains va, or null if va is not PMD-mapped.
            Va pmdStart = m.mm(span.mm()).leafOf(va);
            if (pmdStart == null) {
                return DONE;
            }
            int pmdEnd = pmdStart.index() + m.mm(span.mm()).pagesAt(pmdStart).size();
            boolean isInsideSpan =
                    pmdStart.index() >= span.va().index() && pmdEnd <= span.va().index() + span.len();
            return isInsideSpan ? DONE : take(new Pmd.Split(span.mm(), pmdStart, /* freeze= */ false));
        }));
    }

    /** {@code MADV_WILLNEED}: reads the swapped pages into the swap cache. */
    static Plan willneed(Span span) {
        return span.eachPage(va -> given(m -> {
            SlotId slot = Willneed.slotAt(m, span.mm(), va);
            // If the page is in swap, read it into a free frame where that is possible.
            return slot == null
                    ? DONE
                    : first(
                            Allocation.forSwapRead(slot, /* order= */ 0, page -> new Willneed(span.mm(), va, page)),
                            DONE);
        }));
    }

    /** Splits each folio into folios of an order. Does nothing for order 1, which anonymous memory cannot have. */
    static Plan split(Span span, int order) {
        boolean isValidOrder = order == 0 || order >= FolioSizes.LEAST_ORDER;
        // A folio that cannot be split is skipped.
        return isValidOrder ? span.eachFolio(folio -> prefer(MigrationPlans.split(folio, order), DONE)) : DONE;
    }

    /**
     * move_pages(2) to a NUMA node.
     *
     * @param onlyExclusive whether folios that another process maps too must stay
     */
    static Plan migrate(Span span, int node, boolean onlyExclusive) {
        return sequence(
                onlyExclusive ? span.eachFolio(AdvicePlans::skipIfSharingIsInDoubt) : DONE,
                new MovePagesPlans(span, node, onlyExclusive).all());
    }

    /**
     * Ends the call as unsupported if the model cannot tell whether Linux considers a folio shared. Linux 7.3 tracks
     * only two processes for each large folio. Once a third process has mapped it, the folio may seem shared when it no
     * longer is.
     */
    private static Plan skipIfSharingIsInDoubt(Pfn folio) {
        // This lambda is itself a plan. It is written without combinators to get at "choosing", which knows the history
        // of the run. The state m does not record that history.
        return (m, choosing) -> {
            boolean isInDoubt = m.pagesOf(folio).size() > 1
                    && choosing.mayHaveHadThreeProcesses(m, folio)
                    && !Rmap.of(m, folio).isShared(m);
            Plan plan = isInDoubt ? lacks("the history of a large folio among three processes") : DONE;
            return plan.next(m, choosing);
        };
    }

    /**
     * {@code MADV_COLLAPSE} on each aligned range of a PMD's size. The result is reported as unknown, since the model
     * does not tell Linux's reasons for a refusal apart.
     */
    static Plan collapse(Span span, FolioSizes sizes) {
        // The order of a folio that one PMD maps.
        int order = sizes.pmd() ? sizes.order() : Bounds.MAX_ORDER;
        // The addresses at which an aligned range of that order starts, and still ends inside the span.
        List<Va> starts = span.pages().stream()
                .filter(va -> Bounds.aligned(va.index(), order, span.va().index() + span.len()))
                .toList();
        return sequence(
                show(Remark.Kind.RESULT, Remark.UNKNOWN),
                // Collapse each of these ranges, and skip a range that cannot be collapsed.
                forEach(m -> starts, va -> prefer(collapseRange(span.mm(), va, order, sizes), DONE)));
    }

    /**
     * Collapses one aligned range. The pages are swapped in and copied to a large folio, or the collapse gives up at a
     * page that needs I/O. Linux 6.12 also skips a range without a writable PTE, for example a range that is in swap or
     * was just forked.
     */
    private static Plan collapseRange(MmId mm, Va start, int order, FolioSizes sizes) {
        List<Va> pages = new Span(mm, start, 1 << order).pages();
        return given(m -> {
            boolean isShmem = m.offset(mm, start) != null;
            if (isShmem) {
                return lacks("large shmem folios");
            }
            List<Plan> alternatives = new ArrayList<>();
            // The collapse succeeds: all pages are swapped in and copied.
            alternatives.add(sequence(swapIn(mm, pages, sizes), copyToLargeFolio(mm, start, order)));
            // Or the collapse gives up at one page: it swaps in the pages before, and only starts that page's read.
            for (Va needingIo : firstAndLastNeedingIo(m, mm, pages)) {
                List<Va> pagesBefore = pages.subList(0, pages.indexOf(needingIo));
                alternatives.add(sequence(swapIn(mm, pagesBefore, sizes), startRead(mm, needingIo)));
            }
            Plan collapse = either(alternatives.toArray(Plan[]::new));
            boolean isEmpty = pages.stream().noneMatch(va -> m.mm(mm).ptes().has(va));
            boolean isWritable = pages.stream().anyMatch(va -> isWritable(m, mm, va));
            // If the range has PTEs but no writable PTE, Linux 6.12 does nothing and Linux 7.3 collapses it.
            return isEmpty || isWritable ? collapse : byRelease(DONE, collapse);
        });
    }

    private static boolean isWritable(Machine m, MmId mm, Va va) {
        Pte.Present pte = m.mm(mm).present(va);
        return pte != null && pte.prot().writable();
    }

    /**
     * The pages at which the plan lets a collapse give up. Linux may give up at any page whose read from an
     * asynchronous device has not ended. Each alternative costs an expensive run with a THP, so only the first and the
     * last of these pages are tried.
     */
    private static List<Va> firstAndLastNeedingIo(Machine m, MmId mm, List<Va> pages) {
        List<Va> needingIo =
                pages.stream().filter(va -> slotNeedingIo(m, mm, va) != null).toList();
        return needingIo.size() <= 2 ? needingIo : List.of(needingIo.get(0), needingIo.get(needingIo.size() - 1));
    }

    /** The slot of a page, if a fault would have to wait for its I/O. Otherwise null. A page of zeros needs no I/O. */
    private static @Nullable SlotId slotNeedingIo(Machine m, MmId mm, Va va) {
        Pte.Swap entry = m.mm(mm).swap(va);
        if (entry == null || m.bounds().profile().device() == Profile.Device.SYNC) {
            return null;
        }
        boolean needsRead =
                m.cachedAt(entry.slot()) == null && m.slot(entry.slot()).data() != 0;
        return needsRead ? entry.slot() : null;
    }

    /** Reads a page into the swap cache, and does not map it. */
    private static Plan startRead(MmId mm, Va va) {
        return given(m -> {
            SlotId slot = slotNeedingIo(m, mm, va);
            if (slot == null) {
                return DONE;
            }
            Plan read = Allocation.forSwapRead(slot, /* order= */ 0, page -> new Readahead(slot, page));
            // If the read is possible, it is followed by the readahead of neighbouring pages.
            return first(sequence(read, new ReadaheadPlans(mm, va).afterRead()), DONE);
        });
    }

    /** Takes a read fault on each of the pages that is in swap. */
    private static Plan swapIn(MmId mm, List<Va> pages, FolioSizes sizes) {
        // thenAccess(DONE, ...) takes the faults but makes no access, and ignores a signal.
        return forEach(
                state -> pages,
                va -> when(
                        m -> m.mm(mm).swap(va) != null,
                        new FaultPlans(mm, va, /* write= */ false, sizes, /* outOfMemory= */ DONE)
                                .thenAccess(DONE, signal -> DONE)));
    }

    /** Allocates the large folio, copies the pages into it, and maps it. The allocation may fail by injection. */
    private static Plan copyToLargeFolio(MmId mm, Va start, int order) {
        Plan allocate = Allocation.folio(order, page -> new Collapse(mm, start, order, page, /* busy= */ false));
        // An operation with a null page stands for a failed allocation.
        Plan failToAllocate = take(new Collapse(mm, start, order, null, /* busy= */ false));
        Plan install = sequence(take(new Collapse.Install(mm)), meets(PlanLimit.COLLAPSE_TO_PMD));
        // Each of the three steps is skipped if it cannot run, for example after the allocation has failed.
        Plan allocateOrFail = orFailing(first(allocate, DONE), failToAllocate);
        return sequence(allocateOrFail, attempt(new Collapse.Copy(mm)), first(install, DONE));
    }

    /**
     * One KSM scan: write-protects the pages that have equal data, and merges them. ksmd notices a duplicate when it
     * comes to the second of the equal pages, so it keeps the second page and merges the others into it.
     */
    static Plan merge(Span span) {
        MmId mm = span.mm();
        return sequence(
                // 1. Give up if the range has a large folio.
                span.eachFolio(folio -> usuallyIf(m -> m.pagesOf(folio).size() > 1, lacks("KSM on large folios"))),
                // 2. Write-protect each page that has a duplicate.
                span.eachPage(va -> usuallyIf(
                        m -> equalPages(m, span, va).size() > 1, take(new Ksm.Protect(mm, va, /* busy= */ false)))),
                // 3. Merge each of these pages into the second page with the same data.
                span.eachPage(va -> given(m -> {
                    List<Pfn> equal = equalPages(m, span, va);
                    return equal.size() < 2 ? DONE : prefer(take(new Ksm.Merge(mm, va, equal.get(1))), DONE);
                })));
    }

    /**
     * The untagged pages of the range that have the same data as the page at {@code va}, including that page. Empty if
     * that page is tagged.
     */
    private static List<Pfn> equalPages(Machine m, Span span, Va va) {
        Page ownPage = m.mappedContent(span.mm(), va);
        List<Pfn> equal = new ArrayList<>();
        for (Va other : span.pages()) {
            Pfn page = m.mm(span.mm()).page(other);
            if (page != null
                    && !ownPage.tagged()
                    && !m.page(page).tagged()
                    && m.page(page).data() == ownPage.data()) {
                equal.add(page);
            }
        }
        return equal;
    }

    /** {@code MADV_UNMERGEABLE}: gives each address that maps a KSM page a copy of its own. */
    static Plan unmerge(Span span, FolioSizes sizes) {
        return span.eachPage(va -> given(m -> {
            Pfn page = m.mm(span.mm()).page(va);
            // unshare() is the fault that copies the page. If its allocation fails, the call returns ENOMEM.
            return page != null && m.folio(page).ksm()
                    ? new FaultPlans(span.mm(), va, /* write= */ false, sizes, returns("ENOMEM")).unshare()
                    : DONE;
        }));
    }
}
