package dev.pagetwin.checker.litmus.plan;

import static dev.pagetwin.checker.litmus.plan.Plans.DO_NOTHING;
import static dev.pagetwin.checker.litmus.plan.Plans.either;
import static dev.pagetwin.checker.litmus.plan.Plans.forEachIn;
import static dev.pagetwin.checker.litmus.plan.Plans.ifPossible;
import static dev.pagetwin.checker.litmus.plan.Plans.onLinux612Or73;
import static dev.pagetwin.checker.litmus.plan.Plans.orInjectedFailure;
import static dev.pagetwin.checker.litmus.plan.Plans.recordModelLimit;
import static dev.pagetwin.checker.litmus.plan.Plans.report;
import static dev.pagetwin.checker.litmus.plan.Plans.runOp;
import static dev.pagetwin.checker.litmus.plan.Plans.runOpIfPossible;
import static dev.pagetwin.checker.litmus.plan.Plans.sequence;
import static dev.pagetwin.checker.litmus.plan.Plans.unsupported;
import static dev.pagetwin.checker.litmus.plan.Plans.usually;
import static dev.pagetwin.checker.litmus.plan.Plans.when;
import static dev.pagetwin.checker.litmus.plan.Plans.withState;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.op.large.Collapse;
import dev.pagetwin.spec.op.swap.Readahead;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Builds the {@link Plan} of {@code MADV_COLLAPSE}. */
final class CollapsePlans {
    private CollapsePlans() {}

    /**
     * The result is unknown: Linux has several errors for a refused collapse, and the model cannot tell which applies.
     */
    static Plan collapse(PageRange range, FolioSizes sizes) {
        // If the test has not enabled PMD-sized folios, use the PMD order of a machine with 4K pages.
        int pmdOrder = sizes.hasPmdSize() ? sizes.largestOrder() : Bounds.MAX_ORDER;
        List<Va> pmdStarts = range.pages().stream()
                .filter(va -> startsWholePmdIn(range, va, pmdOrder))
                .toList();
        return sequence(
                report(Remark.Kind.RESULT, Remark.UNKNOWN),
                forEachIn(pmdStarts, va -> usually(collapseOnePmd(range.mm(), va, pmdOrder, sizes))));
    }

    private static boolean startsWholePmdIn(PageRange range, Va va, int pmdOrder) {
        int rangeEnd = range.va().index() + range.len();
        return Bounds.aligned(va.index(), pmdOrder, rangeEnd);
    }

    /** May give up at a page that needs I/O. Linux 6.12 also skips a range without a writable PTE. */
    private static Plan collapseOnePmd(MmId mm, Va start, int order, FolioSizes sizes) {
        List<Va> pages = new PageRange(mm, start, 1 << order).pages();
        return withState(m -> {
            boolean mapsShmemFile = m.offset(mm, start) != null; // anonymous memory has no file offset
            if (mapsShmemFile) {
                return unsupported("large shmem folios");
            }
            List<Plan> alternatives = new ArrayList<>();
            alternatives.add(sequence(faultInSwappedPages(mm, pages, sizes), copyToLargeFolio(mm, start, order)));
            // Or it gives up at one page, after swapping in the earlier ones and starting this page's read.
            for (Va needingIo : firstAndLastNeedingIo(m, mm, pages)) {
                List<Va> pagesBefore = pages.subList(0, pages.indexOf(needingIo));
                alternatives.add(sequence(faultInSwappedPages(mm, pagesBefore, sizes), startRead(mm, needingIo)));
            }
            Plan collapse = either(alternatives.toArray(Plan[]::new));
            boolean isEmpty = pages.stream().noneMatch(va -> m.mm(mm).ptes().has(va));
            boolean hasWritablePte = pages.stream().anyMatch(va -> isWritable(m, mm, va));
            // If the range has PTEs but no writable PTE, Linux 6.12 does nothing and Linux 7.3 collapses it.
            return isEmpty || hasWritablePte ? collapse : onLinux612Or73(DO_NOTHING, collapse);
        });
    }

    private static boolean isWritable(Machine m, MmId mm, Va va) {
        Pte.Present pte = m.mm(mm).present(va);
        return pte != null && pte.prot().writable();
    }

    /**
     * Linux may give up at any page on an asynchronous swap device, but runs with a THP are slow, so only two are
     * tried.
     */
    private static List<Va> firstAndLastNeedingIo(Machine m, MmId mm, List<Va> pages) {
        List<Va> needingIo =
                pages.stream().filter(va -> slotNeedingIo(m, mm, va) != null).toList();
        return needingIo.size() <= 2 ? needingIo : List.of(needingIo.getFirst(), needingIo.getLast());
    }

    /** Null unless a fault would wait for the slot's I/O. A page of zeros needs none. */
    private static @Nullable SlotId slotNeedingIo(Machine m, MmId mm, Va va) {
        Pte.Swap entry = m.mm(mm).swap(va);
        if (entry == null || m.bounds().profile().device() == Profile.Device.SYNC) {
            return null;
        }
        boolean needsRead =
                m.cachedAt(entry.slot()) == null && m.slot(entry.slot()).data() != 0;
        return needsRead ? entry.slot() : null;
    }

    private static Plan faultInSwappedPages(MmId mm, List<Va> pages, FolioSizes sizes) {
        return forEachIn(pages, va -> faultInIfSwapped(mm, va, sizes));
    }

    private static Plan faultInIfSwapped(MmId mm, Va va, FolioSizes sizes) {
        FaultPlans faults = new FaultPlans(mm, va, /* write= */ false, sizes, /* afterFailedAllocation= */ DO_NOTHING);
        return when(m -> m.mm(mm).swap(va) != null, faults.thenAccess(DO_NOTHING, _ -> DO_NOTHING));
    }

    private static Plan startRead(MmId mm, Va va) {
        return withState(m -> {
            SlotId slot = slotNeedingIo(m, mm, va);
            if (slot == null) {
                return DO_NOTHING;
            }
            Plan read = Allocation.withFolioForSwapRead(slot, /* order= */ 0, page -> new Readahead(slot, page));
            return ifPossible(sequence(read, new ReadaheadPlans(mm, va).afterRead()));
        });
    }

    /** {@code busy=false} says that no other task holds a temporary reference to a page. */
    private static Plan copyToLargeFolio(MmId mm, Va start, int order) {
        Plan allocate =
                Allocation.withFreeFolio(order, page -> new Collapse(mm, start, order, page, /* busy= */ false));
        Plan failToAllocate = runOp(new Collapse(mm, start, order, Allocation.FAILED, /* busy= */ false));
        Plan allocateOrFail = orInjectedFailure(ifPossible(allocate), failToAllocate);
        // Linux maps the new folio with a PMD, but the model maps it with PTEs.
        Plan install = sequence(runOp(new Collapse.Install(mm)), recordModelLimit(PlanLimit.COLLAPSE_TO_PMD));
        // If the allocation has failed, the other two steps cannot run, and are skipped.
        return sequence(allocateOrFail, runOpIfPossible(new Collapse.Copy(mm)), ifPossible(install));
    }
}
